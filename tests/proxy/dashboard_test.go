package proxy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// browserVariable names a Chromium or Firefox to test with, if there is none in the PATH.
const browserVariable = "BROWSER_BIN"

// TestDashboardInABrowser: Given a proxy in front of a server with a dashboard; When a browser opens it; Then its content security
// policy allows what Qdrant's dashboard needs, and nothing else. The page is one of testdata that does the same as Qdrant's.
func TestDashboardInABrowser(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	browser := findBrowser(t)
	page, err := filepath.Abs("testdata/dashboard")
	require.NoError(t, err)
	server := serve(t, "QDRANT__SERVICE__ENABLE_STATIC_CONTENT=true", "QDRANT__SERVICE__STATIC_CONTENT_DIR="+page)
	for values, want := range map[string]string{
		"": "works",
		// The page notices a policy that is too strict.
		`headers: {Content-Security-Policy: "default-src 'self'"}`: "style:worker:wasm:image",
	} {
		n := start(t, server, values)
		assert.Equal(t, want, n.visit(t, browser), "the checks of page.js that failed")
	}
}

// visit opens the dashboard in a browser and returns what the page reports.
func (n *nginx) visit(t *testing.T, browser string) string {
	t.Helper()
	profile, url := t.TempDir(), "http://"+n.REST+"/dashboard"
	arguments := []string{"--headless", "--no-remote", "--profile", profile, url}
	if !strings.Contains(filepath.Base(browser), "firefox") {
		// Chromium's sandbox does not work for root, and not in most containers.
		arguments = []string{"--headless", "--no-sandbox", "--disable-gpu", "--user-data-dir=" + profile, url}
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Patience)
	defer cancel()
	command := exec.CommandContext(t.Context(), browser, arguments...)
	var output bytes.Buffer
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), "HOME="+profile), &output, &output
	command.WaitDelay = 5 * time.Second // a helper of the browser may keep the output open
	process, err := childprocess.Start(command, childprocess.Files{})
	require.NoError(t, err)
	defer process.Kill()

	report := regexp.MustCompile(`/collections/dashboard:([A-Za-z:]+)`)
	result := ""
	require.NoError(t, wait.Until(ctx, "the report of the page", wait.Options{}, func(context.Context) error {
		if found := report.FindStringSubmatch(n.accessLog(t)); found != nil {
			result = found[1]
			return nil
		}
		select {
		case <-process.Exited():
			return wait.Permanent(errors.Join(fmt.Errorf("the browser ended: %s", &output), process.Wait()))
		default:
			return errors.New("not yet")
		}
	}))
	return result
}

func findBrowser(t *testing.T) string {
	t.Helper()
	if browser := os.Getenv(browserVariable); browser != "" {
		return browser
	}
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "firefox"} {
		if browser, err := exec.LookPath(name); err == nil {
			return browser
		}
	}
	t.Skipf("SKIP: there is no browser; install Chromium or Firefox, or set %s to its path", browserVariable)
	return ""
}
