package demo

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/sessnode/sessnode/child"
	"github.com/sessnode/sessnode/child/localcluster"
)

func TestGatewayRejectsOtherOrigins(t *testing.T) {
	d := &Cluster{Cluster: &localcluster.Cluster{Nodes: child.Group{{Name: "node-1"}}}, shops: child.Group{{Name: "app-1", Addr: "127.0.0.1:1"}}}
	g := newGateway(d, "127.0.0.1:8080")
	const own = "http://127.0.0.1:8080"
	for _, tt := range []struct {
		name, method, host, path, origin, token string
		want                                    int
	}{
		{"own page", "POST", g.host, "/control/kill/node-1", own, g.token, http.StatusNoContent},
		{"no token", "POST", g.host, "/control/kill/node-1", own, "", http.StatusForbidden},
		{"wrong token", "POST", g.host, "/control/kill/node-1", own, g.token + "x", http.StatusForbidden},
		{"start without token", "POST", g.host, "/control/start/node-1", own, "", http.StatusForbidden},
		{"restart without token", "POST", g.host, "/control/restart", own, "", http.StatusForbidden},
		{"other page", "POST", g.host, "/control/kill/node-1", "http://127.0.0.1:8081", g.token, http.StatusForbidden},
		{"no page", "POST", g.host, "/control/kill/node-1", "", g.token, http.StatusForbidden},
		{"name pointed at it", "POST", "evil.example:8080", "/control/kill/node-1", own, g.token, http.StatusMisdirectedRequest},
		{"list under another name", "GET", "evil.example:8080", "/control/nodes", "", "", http.StatusMisdirectedRequest},
		{"list", "GET", g.host, "/control/nodes", "", "", http.StatusOK},
		{"unknown node", "POST", g.host, "/control/kill/node-9", own, g.token, http.StatusNotFound},
		{"by link", "GET", g.host, "/control/kill/node-1", own, g.token, http.StatusNotFound},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := httptest.NewRequest(tt.method, "http://"+tt.host+tt.path, nil)
			r.Header.Set("Origin", tt.origin)
			r.Header.Set("X-Demo-Token", tt.token)
			w := httptest.NewRecorder()
			g.handler().ServeHTTP(w, r)
			if w.Code != tt.want {
				t.Errorf("%s %s: %d %s, want %d", tt.method, tt.path, w.Code, w.Body, tt.want)
			}
		})
	}
}
