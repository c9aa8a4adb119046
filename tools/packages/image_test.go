package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// From the index of the archive each platform's binary is reached over digests and sizes that are right.
func TestImage(t *testing.T) {
	b := fakeBuild(t, platform{"linux", "amd64", "sessnode"}, platform{"darwin", "arm64", "sessnode"}, platform{"linux", "arm64", "sessnode"})
	if err := makeImage(context.Background(), b); err != nil {
		t.Fatal(err)
	}
	files := unpacked(t, read(t, filepath.Join(b.out, "sessnode-v1.2.3-image.tar")))
	blob := func(d descriptor) string {
		t.Helper()
		text := strings.TrimPrefix(files["blobs/"+strings.Replace(d.Digest, ":", "/", 1)], "-rw-r--r-- ")
		if d.Digest != fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text))) || d.Size != len(text) {
			t.Fatalf("%+v refers to %d bytes", d, len(text))
		}
		return text
	}
	decode := func(text string, v any) {
		t.Helper()
		if err := json.Unmarshal([]byte(text), v); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
	}
	var archive, image index
	decode(strings.TrimPrefix(files["index.json"], "-rw-r--r-- "), &archive)
	decode(blob(archive.Manifests[0]), &image)
	if len(archive.Manifests) != 1 || len(image.Manifests) != 2 {
		t.Fatalf("%d images for %d platforms, want 1 for 2", len(archive.Manifests), len(image.Manifests))
	}
	var forDocker []dockerImage
	decode(strings.TrimPrefix(files["manifest.json"], "-rw-r--r-- "), &forDocker)
	tags := [][]string{{"localhost/sessnode:v1.2.3-amd64", "localhost/sessnode:v1.2.3"}, {"localhost/sessnode:v1.2.3-arm64"}}
	for i, d := range image.Manifests {
		var m manifest
		var c imageConfig
		decode(blob(d), &m)
		decode(blob(m.Config), &c)
		if diff := cmp.Diff(dockerImage{m.Config.path(), tags[i], []string{m.Layers[0].path()}}, forDocker[i]); diff != "" {
			t.Errorf("manifest.json (-want +got):\n%s", diff)
		}
		name := c.OS + "/" + c.Architecture
		layer := unpacked(t, []byte(blob(m.Layers[0])))
		if got := layer["usr/bin/sessnode"]; got != "-rwxr-xr-x for "+name || *d.Platform != c.imagePlatform {
			t.Errorf("the image for %+v has %q and says that it is for %s", *d.Platform, got, name)
		}
		if layer["data/"] != "drwx------ " || c.Config.User != "7946:7946" {
			t.Errorf("%s: the data directory is %q, the user %s", name, layer["data/"], c.Config.User)
		}
	}
}

// An image from the Dockerfile runs like that of a release, and is built with a Go that go.mod accepts.
func TestDockerfileMatchesImage(t *testing.T) {
	text := string(read(t, "../../Dockerfile"))
	c := configOf(&build{}, platform{}, nil).Config
	for _, line := range []string{
		"USER " + c.User, "WORKDIR " + c.WorkingDir, "VOLUME " + dataDir, "ENV " + strings.Join(c.Env, " "),
		"EXPOSE " + strings.Join(slices.Sorted(maps.Keys(c.ExposedPorts)), " "),
		"ENTRYPOINT " + string(marshal(c.Entrypoint)), "CMD " + string(marshal(c.Cmd)),
		"FROM golang:" + regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(string(read(t, "../../go.mod")))[1] + " AS build",
	} {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("the Dockerfile lacks the line %s", line)
		}
	}
}
