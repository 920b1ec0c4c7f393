// Command image builds the image of shepherd or vector from this module alone: the static binary and the public certificate
// authorities on an empty base. The same sources and the same Go version produce the same bytes, so anyone can verify
// a digest by building again.
//
//	image [-command NAME] [-version V] [-platform linux/amd64,linux/arm64] [-binary PLATFORM=FILE]...
//	      [-tag NAME:TAG -tarball FILE] [-push REPOSITORY:TAG]
//	image -probe REPOSITORY
//
// It prints the digest. With -binary it uses an existing binary for a platform instead of compiling one.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("image", flag.ContinueOnError)
	module := flags.String("module", ".", "directory of the module")
	command := flags.String("command", "shepherd", "shepherd or vector")
	version := flags.String("version", "dev", "what `shepherd version` says")
	platforms := flags.String("platform", "linux/"+runtime.GOARCH, "platforms, separated by commas; a tarball has one")
	binaries := prebuilt{}
	flags.Func("binary", "`PLATFORM=FILE`: take this binary for the platform and do not compile one; once for each platform", binaries.add)
	tarball := flags.String("tarball", "", "file to write, as `docker load` reads it")
	tag := flags.String("tag", "", "name of the image in the tarball; by default qdrant-COMMAND:dev")
	push := flags.String("push", "", "repository and tag to push to, with the credentials of `docker login`; DIGEST at the end of the tag becomes 12 digits of the digest")
	probed := flags.String("probe", "", "build nothing: check that a push to this repository is allowed, and print https, http or http-loopback")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *probed != "" {
		scheme, err := probe(ctx, *probed)
		if err == nil {
			_, err = fmt.Fprintln(stdout, scheme)
		}
		return err
	}
	if commands[*command] == "" {
		return fmt.Errorf("-command: %q is neither shepherd nor vector", *command)
	}
	if *tarball != "" && strings.Contains(*platforms, ",") {
		return errors.New("a tarball can have only one platform: set -platform")
	}
	var images []v1.Image
	used := 0
	for text := range strings.SplitSeq(*platforms, ",") {
		platform, err := v1.ParsePlatform(text)
		if err != nil {
			return fmt.Errorf("reading platform %q: %w", text, err)
		}
		var binary []byte
		if _, found := binaries[platform.String()]; found {
			used++
			binary, err = binaries.read(*platform)
		} else {
			binary, err = compileAloud(ctx, *module, *command, *version, *platform, stderr)
		}
		if err != nil {
			return err
		}
		image, err := assemble(*command, binary, *version, *platform)
		if err != nil {
			return err
		}
		images = append(images, image)
	}
	if used != len(binaries) {
		return errors.New("-platform does not include the platform of a -binary")
	}
	digest, err := deliver(ctx, images, *tarball, cmp.Or(*tag, "qdrant-"+*command+":dev"), *push)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(stdout, digest)
	return err
}

// compileAloud says what takes so long: the first time, all of Kubernetes' client is compiled too.
func compileAloud(ctx context.Context, module, command, version string, platform v1.Platform, stderr io.Writer) ([]byte, error) {
	_, _ = fmt.Fprintf(stderr, "compiling %s for %s\n", command, platform)
	began := time.Now()
	binary, err := compile(ctx, module, command, version, platform)
	if err == nil {
		_, _ = fmt.Fprintf(stderr, "compiled it in %.0f s\n", time.Since(began).Seconds())
	}
	return binary, err
}
