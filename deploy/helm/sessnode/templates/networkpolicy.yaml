{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled }}
{{- $nodes := printf "{matchLabels: %s}" (include "sessnode.selector" .) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "sessnode.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector: {{ $nodes }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {{ $nodes }}}{{ range $policy.sites }}, {{ toJson . }}{{ end }}]
      ports: [{port: 7946, protocol: UDP}, {port: 7946, protocol: TCP}]
    - from: {{ $policy.clients | default (list (dict "podSelector" dict)) | toJson }}
      ports:
        - {port: 7946, protocol: UDP}
        - {port: 7946, protocol: TCP}
        {{- if .Values.redis.enabled }}
        - {port: 6379, protocol: TCP}
        {{- end }}
    {{- if include "sessnode.scrapeSecret" . }}
    - from: {{ $policy.monitoring | default (list (dict "namespaceSelector" dict)) | toJson }}
      ports: [{port: 7947, protocol: TCP}]
    {{- end }}
    {{- range $policy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
  egress:
    - to: [{podSelector: {{ $nodes }}}{{ range $policy.sites }}, {{ toJson . }}{{ end }}]
      ports: [{port: 7946, protocol: UDP}, {port: 7946, protocol: TCP}]
    # Nodes find each other through DNS. OpenShift's DNS pods listen on port 5353.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    {{- with .Values.archive.postgres.url }}
    - ports: # These are PostgreSQL's default port and the ports in the archive's URL.
        {{- range append (regexFindAll "(:|[?&]port=)[0-9]+" (regexReplaceAll "\\[.*?\\]" . "") -1) ":5432" | uniq }}
        - {port: {{ regexFind "[0-9]+" . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- range $policy.extraEgress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
