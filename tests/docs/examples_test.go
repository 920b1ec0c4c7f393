package docs

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

const examples = "docs/client/examples"

// example returns a command that runs a program of docs/client/examples with a server.
func example(t *testing.T, name string, server *qdrantprocess.Server, environment ...string) func(arguments ...string) *exec.Cmd {
	t.Helper()
	program := filepath.Join(t.TempDir(), name)
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./"+examples+"/"+name)
	build.Dir = root
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))
	return func(arguments ...string) *exec.Cmd {
		// Not t.Context(), which ends before the service is stopped.
		command := exec.CommandContext(context.WithoutCancel(t.Context()), program, arguments...)
		command.Env = append(append(os.Environ(), "QDRANT_TARGET="+server.GRPC(), "QDRANT_API_KEY="), environment...)
		return command
	}
}

// article is a labelled text: its title is a question that the text answers. The vectors are those of a model.
type article struct {
	Title, Text             string
	TitleVector, TextVector []byte // each a signed number
}

func articles(t *testing.T) []article {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", "articles.jsonl"))
	require.NoError(t, err)
	var list []article
	for lines := json.NewDecoder(bytes.NewReader(content)); lines.More(); {
		var one article
		require.NoError(t, lines.Decode(&one))
		list = append(list, one)
	}
	return list
}

func floats(numbers []byte) []float32 {
	vector := make([]float32, len(numbers))
	for i, n := range numbers {
		vector[i] = float32(int8(n)) //nolint:gosec // it is one
	}
	return vector
}

// models answers like the API of a server with an embedding model, which knows the articles, and a language model, which
// repeats what it is asked.
func models(t *testing.T, list []article) string {
	t.Helper()
	known := map[string][]byte{}
	for _, a := range list {
		known[a.Title], known[a.Text] = a.TitleVector, a.TextVector
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/embeddings", func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Input []string }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		type embedding struct {
			Index     int       `json:"index"`
			Embedding []float32 `json:"embedding"`
		}
		var answer struct {
			Data []embedding `json:"data"`
		}
		for i, text := range request.Input {
			vector := known[text]
			if vector == nil { // as for the question of how many dimensions there are
				vector = list[0].TextVector
			}
			answer.Data = append(answer.Data, embedding{i, floats(vector)})
		}
		assert.NoError(t, json.NewEncoder(w).Encode(answer))
	})
	mux.HandleFunc("POST /v1/chat/completions", func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Messages []struct{ Content string } }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		assert.NoError(t, json.NewEncoder(w).Encode(map[string]any{"choices": []any{map[string]any{"message": map[string]string{
			"content": "heard: " + request.Messages[0].Content + request.Messages[1].Content,
		}}}}))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL + "/v1"
}

// TestExampleRAG: Given labelled texts; When the example has indexed them; Then a hybrid search finds the text for a title
// better than a search by vectors or by words alone, and the language model hears of it.
func TestExampleRAG(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	list := articles(t)
	directory := t.TempDir()
	file := func(i int) string { return filepath.Join(directory, fmt.Sprint(i, ".md")) }
	for i, a := range list {
		require.NoError(t, os.WriteFile(file(i), []byte(a.Text+"\n"), 0o600))
	}
	rag := example(t, "rag", server, "MODELS_URL="+models(t, list))
	for range 2 { // the second time changes nothing
		out, err := rag("index", directory).CombinedOutput()
		require.NoError(t, err, string(out))
	}

	type passage struct {
		ID      vector.ID `vector:",id"`
		Meaning []float32 `vector:",vector"`
		File    string    `vector:",index"`
		Text    string    `vector:",bm25"`
	}
	db, err := vector.Connect(t.Context(), vector.Config{Target: server.GRPC()})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	passages, err := vector.Open[passage](t.Context(), db, "passages", vector.MustExist())
	require.NoError(t, err)
	n, err := passages.Count(t.Context(), vector.Filter{})
	require.NoError(t, err)
	require.Equal(t, len(list), int(n)) //nolint:gosec // a small number
	// quality is the mean reciprocal rank of the text for each title.
	quality := func(query func(article) vector.Query) float64 {
		sum := 0.0
		for i, a := range list {
			hits, err := passages.Search(t.Context(), query(a), vector.Limit(10))
			require.NoError(t, err)
			at := slices.IndexFunc(hits, func(h vector.Hit[passage]) bool { return h.Document.File == file(i) })
			if at >= 0 {
				sum += 1 / float64(at+1)
			}
		}
		return sum / float64(len(list))
	}
	dense := quality(func(a article) vector.Query { return vector.Nearest(floats(a.TitleVector)) })
	words := quality(func(a article) vector.Query { return vector.NearestText(a.Title) })
	both := quality(func(a article) vector.Query { return vector.Hybrid(floats(a.TitleVector), a.Title, 50) })
	t.Logf("mean reciprocal rank: %.3f by vectors, %.3f by words, %.3f by both", dense, words, both)
	assert.Greater(t, both, max(dense, words))

	out, err := rag("ask", list[7].Title).CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Contains(t, string(out), "From "+file(7)+":\n"+list[7].Text)
	command := rag("ask", list[7].Title)
	command.Env = append(command.Env, "CHAT_MODEL=any")
	out, err = command.CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Regexp(t, `(?s)^heard: Answer only .*`, string(out))
	assert.Contains(t, string(out), list[7].Text)

	require.NoError(t, os.WriteFile(file(7), nil, 0o600))
	require.NoError(t, os.Remove(file(8)))
	long := strings.Repeat("one line of many words\n", 1000)
	require.NoError(t, os.WriteFile(file(9), []byte(long), 0o600))
	out, err = rag("index", directory).CombinedOutput()
	require.NoError(t, err, string(out))
	for i, want := range map[int]bool{6: true, 7: false, 8: false} {
		left, err := passages.Count(t.Context(), vector.Where("file").Is(file(i)))
		require.NoError(t, err)
		assert.Equal(t, want, left > 0, "file %d", i)
	}
	parts, err := passages.Count(t.Context(), vector.Where("file").Is(file(9)))
	require.NoError(t, err)
	assert.InDelta(t, len(long)/1000, parts, 3)
}

// TestExampleLoad: Given a load that was stopped; When it runs again; Then it continues, and all documents are there.
func TestExampleLoad(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	const documents = 200_000
	path := filepath.Join(t.TempDir(), "books.jsonl")
	file, err := os.Create(path)
	require.NoError(t, err)
	lines := bufio.NewWriter(file)
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // for test data
	for id := range documents {
		_, err := fmt.Fprintf(lines, `{"id":%d,"title":"book %d","year":%d,"embedding":[%.3f,%.3f,%.3f,%.3f]}`+"\n",
			id, id, 1900+id%100, random.Float32(), random.Float32(), random.Float32(), random.Float32())
		require.NoError(t, err)
	}
	require.NoError(t, lines.Flush())
	require.NoError(t, file.Close())

	load := example(t, "load", server)
	first := load(path)
	out, err := first.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, first.Start())
	progress := bufio.NewReader(out)
	for line := "uploading: 0 documents"; strings.HasPrefix(line, "uploading: 0 documents"); { // the second batch may be there before the first
		line, err = progress.ReadString('\n')
		require.NoError(t, err)
		require.Contains(t, line, "uploading: ")
	}
	require.NoError(t, first.Process.Signal(syscall.SIGTERM))
	_, err = io.Copy(io.Discard, progress)
	require.NoError(t, err)
	require.Error(t, first.Wait(), "it was stopped")

	second, err := load(path).CombinedOutput()
	require.NoError(t, err, string(second))
	var sent, points int
	_, summary, found := strings.Cut(string(second), "loaded ")
	require.True(t, found, string(second))
	_, err = fmt.Sscanf(summary, "%d documents; the collection has %d", &sent, &points)
	require.NoError(t, err, summary)
	assert.Equal(t, documents, points)
	assert.Less(t, sent, documents, "it continued")
	assert.Contains(t, summary, "indexed ")
	assert.NoFileExists(t, path+".position")
}

// TestExampleService: Given two processes of the service and two tenants; When they store, search, list and delete; Then
// each sees only its own documents, and pages may come from different processes.
func TestExampleService(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	service := example(t, "service", server, "DIMENSIONS=2", "TOKENS=a=ann,b=bob,c=ann/c", "ADDRESS=localhost:0")
	addresses := []string{listening(t, service()), listening(t, service())}
	calls := 0
	call := func(token, method, path, body string) (code int, answer string) {
		t.Helper()
		calls++
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, method, "http://"+addresses[calls%2]+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer func() { _ = response.Body.Close() }()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, strings.TrimSpace(string(text))
	}
	const documents = 150 // more than a page
	for i := range documents {
		code, answer := call("a", "PUT", fmt.Sprint("/documents/", i), fmt.Sprintf(`{"vector":[1,%d],"text":"t%d","tags":["n%d"]}`, i, i, i%2))
		require.Equal(t, http.StatusOK, code, answer)
	}
	code, answer := call("b", "PUT", "/documents/0", `{"vector":[1,0],"text":"of bob"}`)
	require.Equal(t, http.StatusOK, code, answer)

	code, answer = call("a", "POST", "/search", `{"vector":[1,0],"tag":"n0","limit":1}`)
	require.Equal(t, http.StatusOK, code, answer)
	assert.JSONEq(t, `[{"score":1,"name":"0","text":"t0","tags":["n0"]}]`, answer)
	names := map[string]bool{}
	for path := "/documents"; path != ""; {
		code, answer = call("a", "GET", path, "")
		require.Equal(t, http.StatusOK, code, answer)
		var page struct {
			Documents []struct{ Name string }
			Next      string
		}
		require.NoError(t, json.Unmarshal([]byte(answer), &page))
		for _, document := range page.Documents {
			names[document.Name] = true
		}
		if path = ""; page.Next != "" {
			path = "/documents?after=" + page.Next
		}
	}
	assert.Len(t, names, documents)

	// The name with the tenant is that of another tenant's document.
	code, answer = call("c", "PUT", "/documents/d", `{"vector":[1,0],"text":"of ann/c"}`)
	require.Equal(t, http.StatusOK, code, answer)
	code, answer = call("a", "PUT", "/documents/c%2Fd", `{"vector":[1,0],"text":"of ann"}`)
	require.Equal(t, http.StatusOK, code, answer)
	_, answer = call("c", "GET", "/documents", "")
	assert.Contains(t, answer, "of ann/c")

	code, _ = call("b", "DELETE", "/documents/1", "")
	assert.Equal(t, http.StatusOK, code)
	_, answer = call("a", "POST", "/search", `{"vector":[1,1],"tag":"n1","limit":1}`)
	assert.Contains(t, answer, `"name":"1"`, "bob cannot delete it")
	_, answer = call("b", "GET", "/documents", "")
	assert.JSONEq(t, `{"documents":[{"name":"0","text":"of bob","tags":null}]}`, answer)
	for body, want := range map[string]int{`{"vector":[1]}`: http.StatusBadRequest, `{`: http.StatusBadRequest} {
		code, answer = call("a", "PUT", "/documents/x", body)
		assert.Equal(t, want, code, answer)
	}
	code, _ = call("d", "GET", "/documents", "")
	assert.Equal(t, http.StatusUnauthorized, code)
}

// listening starts the service and returns its address, which it logs.
func listening(t *testing.T, service *exec.Cmd) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "log")
	process, err := childprocess.Start(service, childprocess.Files{Log: path})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, process.Stop(time.Minute), "it ends when asked to") })
	var address string
	require.NoError(t, wait.Until(t.Context(), "the service to listen", wait.Options{}, func(context.Context) error {
		log, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		_, after, found := strings.Cut(string(log), "listening on ")
		address, _, _ = strings.Cut(after, "\n")
		switch {
		case found:
			return nil
		case !process.Running():
			return wait.Permanent(fmt.Errorf("it ended: %s", log))
		default:
			return errors.New("its log has no address yet")
		}
	}))
	return address
}
