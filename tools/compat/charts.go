package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"sigs.k8s.io/yaml"
)

const (
	nodesChart = "sessnode"
	proxyChart = "sessnode-proxy"
)

// immutableFields are those of a StatefulSet's spec that Kubernetes refuses to update.
var immutableFields = []string{"selector", "serviceName", "volumeClaimTemplates", "podManagementPolicy"}

// installations are the values with which a release is installed and then upgraded. They vary all that the immutable fields depend on.
var installations = []values{
	{},
	{"persistence.enabled": false},
	{
		"fullnameOverride": "other", "persistence.size": "20Gi", "persistence.storageClass": "other", "podLabels.other": "other",
		"podAnnotations.other": "other", "zones.enabled": true, "redis.enabled": true, "redis.plaintext": true,
		"metrics.tokenSecret": "other", "archive.directory.claim": "other",
	},
}

// checkCharts prints the breaks in the values of the Helm charts, and the changes that `helm upgrade` could not apply.
func checkCharts(v *versions) error {
	return each(v.withJarsAndCharts(), func(release *version) error {
		var breaks []string
		count := 0
		for _, name := range []string{nodesChart, proxyChart} {
			was, err := newChart(name, release, release)
			if err != nil {
				return err
			}
			is, err := newChart(name, v.today, release)
			if err != nil {
				return err
			}
			trials, err := was.trials()
			if err != nil {
				return err
			}
			count += len(trials)
			some, err := chartBreaks(was, is, trials)
			if err != nil {
				return err
			}
			for _, b := range some {
				breaks = append(breaks, "chart "+name+": "+b)
			}
		}
		return verdict(release, fmt.Sprintf("%d Helm values", count), breaks)
	})
}

func chartBreaks(was, is *chart, trials []trial) ([]string, error) {
	breaks := factBreaks(was.defaultFacts(), is.defaultFacts())
	// Everything is rendered from the release's defaults, as for a user who has copied its values.yaml.
	is.defaults = was.defaults
	if _, err := is.render(nil); err != nil {
		return append(breaks, "the release's values.yaml is refused: "+err.Error()), nil
	}
	for _, t := range trials {
		problem := is.try(t)
		if problem == nil {
			continue
		}
		if err := was.try(t); err != nil {
			return nil, fmt.Errorf("chart %s: even in the release, %w: add to valueSamples or companions in chartvalues.go", was.name, err)
		}
		breaks = append(breaks, problem.Error())
	}
	if was.name != nodesChart {
		return breaks, nil
	}
	for _, set := range installations {
		before, err := was.render(set)
		if err != nil {
			return nil, err
		}
		after, err := is.render(set)
		if err != nil {
			breaks = append(breaks, fmt.Sprintf("helm upgrade with %v is refused: %v", set, err))
			continue
		}
		for _, b := range factBreaks(immutableFacts(before), immutableFacts(after)) {
			breaks = append(breaks, fmt.Sprintf("helm upgrade with %v: %s", set, b))
		}
	}
	return breaks, nil
}

// chart is one version of a chart.
type chart struct {
	name       string
	source     string // the directory with its values.yaml and its schema
	installed  string // the directory that Helm is given
	work       string
	defaults   object
	renderings map[string][]object // by the values in JSON
}

// object is a JSON or YAML object.
type object = map[string]any

// newChart loads a version's chart. The proxy's chart is a library, so it is put into the release's example of a chart that uses it.
func newChart(name string, of, release *version) (*chart, error) {
	source := filepath.Join(of.tree, "deploy/helm", name)
	c := &chart{name: name, source: source, installed: source, renderings: map[string][]object{}}
	var err error
	if c.work, err = os.MkdirTemp(release.work, name); err != nil {
		return nil, err
	}
	if name == proxyChart {
		c.installed = filepath.Join(c.work, "shop")
		if err := os.CopyFS(c.installed, os.DirFS(filepath.Join(release.tree, "deploy/helm/shop"))); err != nil {
			return nil, err
		}
		if err := os.CopyFS(filepath.Join(c.installed, "charts", name), os.DirFS(source)); err != nil {
			return nil, err
		}
	}
	return c, c.read("values.yaml", &c.defaults)
}

// read decodes one of the chart's YAML or JSON files.
func (c *chart) read(file string, into any) error {
	text, err := os.ReadFile(filepath.Join(c.source, file))
	if err != nil {
		return err
	}
	return yaml.Unmarshal(text, into)
}

// defaultFacts returns the defaults in values.yaml.
func (c *chart) defaultFacts() facts {
	all := facts{}
	var add func(prefix string, o object)
	add = func(prefix string, o object) {
		for name, value := range o {
			if inner, ok := value.(object); ok {
				add(prefix+name+".", inner)
			} else {
				all["default of "+prefix+name] = asJSON(value)
			}
		}
	}
	add("", c.defaults)
	return all
}

// try returns an error if the chart refuses a sample of a value, or if that leaves the rendered objects as they were.
func (c *chart) try(t trial) error {
	for _, sample := range t.samples {
		with := t.companions.with(t.path, sample)
		after, err := c.render(with)
		if err != nil {
			return fmt.Errorf("%s=%s is refused: %w", t.path, asJSON(sample), err)
		}
		if asJSON(c.merge(with)) == asJSON(c.merge(t.companions)) {
			continue // the sample is the default
		}
		// Some values come in pairs, so that the companions alone are refused. Then the value is not ignored either.
		if before, err := c.render(t.companions); err == nil && reflect.DeepEqual(before, after) {
			return fmt.Errorf("%s=%s has no effect", t.path, asJSON(sample))
		}
	}
	return nil
}

// render returns the objects that Helm makes of the defaults, the required values and the given ones.
func (c *chart) render(set values) ([]object, error) {
	all := c.merge(set)
	if c.name == proxyChart {
		all = object{proxyChart: all}
	}
	text := asJSON(all)
	if known, ok := c.renderings[text]; ok {
		return known, nil
	}
	if err := os.WriteFile(filepath.Join(c.work, "values.json"), []byte(text), 0o600); err != nil {
		return nil, err
	}
	// The environment is empty, so that Helm sees none of the user's clusters and plugins. Its collector would double the CPU time.
	helm := &binary{path: os.Getenv("HELM"), dir: c.work, env: []string{"HOME=" + c.work, "GOGC=off"}}
	said, err := helm.must("template", "shop", c.installed, "--kube-version=1.35.0", "--values=values.json")
	if err != nil {
		return nil, err
	}
	var objects []object
	for _, document := range strings.Split("\n"+said, "\n---\n")[1:] {
		var o object
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			return nil, err
		}
		objects = append(objects, o)
	}
	c.renderings[text] = objects
	return objects, nil
}

// immutableFacts returns the immutable fields of the StatefulSets and Services among the objects. An object with another name or kind
// would be deleted by an upgrade, so both are part of each fact.
func immutableFacts(objects []object) facts {
	all := facts{}
	for _, o := range objects {
		metadata, _ := o["metadata"].(object)
		spec, _ := o["spec"].(object)
		if claims, ok := spec["volumeClaimTemplates"].([]any); ok {
			spec = withValue(spec, "volumeClaimTemplates", withClaimDefaults(claims))
		}
		for _, field := range map[any][]string{"StatefulSet": immutableFields, "Service": {"clusterIP"}}[o["kind"]] {
			all[fmt.Sprintf("immutable field %s of %s %s", field, o["kind"], metadata["name"])] = asJSON(spec[field])
		}
	}
	return all
}

// withClaimDefaults returns claim templates with the defaults that the API server adds before it compares them.
func withClaimDefaults(claims []any) (stored []object) {
	for _, claim := range claims {
		given, _ := claim.(object)
		o := object{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "status": object{"phase": "Pending"}}
		maps.Copy(o, given)
		if spec, _ := o["spec"].(object); spec["volumeMode"] == nil {
			o = withValue(o, "spec.volumeMode", "Filesystem")
		}
		stored = append(stored, o)
	}
	return stored
}

func asJSON(value any) string {
	text, _ := json.Marshal(value) // what came from JSON or from this package's tables can be encoded
	return string(text)
}
