package main

import (
	"maps"
	"path"
	"strings"
)

// values are Helm values by their path, such as image.tag.
type values map[string]any

// required has the values without which a chart is refused.
var required = map[string]values{
	nodesChart: {"image.repository": "registry.example.org/sessnode", "image.tag": "v1"},
	proxyChart: {"image.repository": "registry.example.org/sessnode", "image.tag": "v1", "key.secret": "key"},
}

// valueSamples has values to try where the schema is not enough to derive some.
var valueSamples = map[string][]any{
	"archive.postgres.url":            {"postgres://db/other", "postgresql://db/other"},
	"cpu":                             {"500m", 1.5},
	"expect":                          {1, 2},
	"memory":                          {"128Mi", "2Gi"},
	"metrics.serviceMonitor.interval": {"1m"},
	"resources.limits":                {object{"cpu": 2}},
	"resources.requests":              {object{"cpu": "500m"}},
	"persistence.size":                {"1T", "20Gi"},
	"redis.plaintext":                 {true},
	"site.expect":                     {6, 1000},
	"site.join":                       {[]string{"10.2.0.5", "srv+nodes.west.example.org"}},
	"tolerations":                     {[]object{{"key": "other"}}},
}

// companions has the values that others need to be accepted or to matter. Each key is a pattern for CHART/PATH.
var companions = map[string]values{
	"sessnode/archive.postgres.*":         {"archive.postgres.url": "postgres://db/sessions", "archive.postgres.passwordSecret": "password"},
	"sessnode/hasStandby":                 {"archive.directory.claim": "archive"},
	"sessnode/metrics.serviceMonitor.*":   {"metrics.tokenSecret": "token", "metrics.serviceMonitor.enabled": true},
	"sessnode/networkPolicy.*":            {"networkPolicy.enabled": true, "metrics.tokenSecret": "token"},
	"sessnode/redis.service.*":            {"redis.enabled": true, "redis.plaintext": true},
	"sessnode/serviceAccount.annotations": {"serviceAccount.create": true},
	"sessnode/redis.enabled":              {"redis.plaintext": true},
	"sessnode/redis.plaintext":            {"redis.enabled": true},
	"sessnode/redis.tlsSecret":            {"redis.enabled": true, "redis.tlsSecret": "certificate"},
	"sessnode/replicas":                   {"expect": 1},
	"sessnode/site.*":                     {"site.zone": "east", "site.join": []string{"10.3.0.5"}, "site.expect": 5},
	"sessnode-proxy/tls.secret":           {"key.secret": "", "tls.secret": "certificate"},
}

// forParents are the values that Helm itself reads, when a chart is a dependency of another. They must only be accepted.
var forParents = map[string]any{"global": object{"other": "other"}, "enabled": true}

// trial is a value of a chart and what to set it to.
type trial struct {
	path       string
	samples    []any
	companions values
}

// schema is the part of JSON Schema that the charts use.
type schema struct {
	Ref              string `json:"$ref"`
	Type             any
	Enum             []any
	Minimum, Maximum *int
	Properties       map[string]schema
	Definitions      map[string]schema
}

// trials returns a trial for every value in the chart's schema.
func (c *chart) trials() ([]trial, error) {
	var root schema
	if err := c.read("values.schema.json", &root); err != nil {
		return nil, err
	}
	var all []trial
	var add func(prefix string, properties map[string]schema)
	add = func(prefix string, properties map[string]schema) {
		for _, name := range sorted(properties) {
			s := properties[name]
			if s.Ref != "" {
				s = root.Definitions[path.Base(s.Ref)]
			}
			if s.Properties != nil {
				add(prefix+name+".", s.Properties)
			} else {
				all = append(all, c.newTrial(prefix+name, s))
			}
		}
	}
	add("", root.Properties)
	return all, nil
}

func (c *chart) newTrial(name string, s schema) trial {
	if sample, ok := forParents[name]; ok {
		return trial{name, []any{sample}, values{name: sample}}
	}
	t := trial{path: name, samples: valueSamples[name]}
	if t.samples == nil {
		t.samples = s.samples()
	}
	for pattern, set := range companions {
		if matches, _ := path.Match(pattern, c.name+"/"+name); matches { // the patterns are well-formed
			t.companions = set
		}
	}
	return t
}

// samples returns every choice of an enumeration, both ends of a range, or else one value of the type.
func (s schema) samples() []any {
	switch {
	case s.Enum != nil:
		return s.Enum
	case s.Minimum != nil && s.Maximum != nil:
		return []any{*s.Minimum, *s.Maximum}
	case s.Type == "boolean":
		return []any{false, true}
	case s.Type == "number", s.Type == "integer":
		return []any{7}
	case s.Type == "object":
		return []any{object{"other": "other"}}
	case s.Type == "array":
		return []any{[]object{{"name": "other"}}}
	default:
		return []any{"other"}
	}
}

// with returns a copy that has one more value.
func (v values) with(path string, value any) values {
	all := values{}
	maps.Copy(all, v)
	all[path] = value
	return all
}

// merge returns the contents of a values file: the defaults, overridden by the required values and then by the given ones.
func (c *chart) merge(set values) object {
	all := c.defaults
	for _, layer := range []values{required[c.name], set} {
		for path, value := range layer {
			all = withValue(all, path, value)
		}
	}
	return all
}

// withValue returns a copy of an object that has the value at a path.
func withValue(o object, path string, value any) object {
	changed := object{}
	maps.Copy(changed, o)
	name, rest, nested := strings.Cut(path, ".")
	if nested {
		inner, _ := o[name].(object) // one that is missing counts as empty
		value = withValue(inner, rest, value)
	}
	changed[name] = value
	return changed
}
