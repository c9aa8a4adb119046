{{- $account := .Values.serviceAccount | default dict }}
{{- if $account.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "sessnode.metadata" (dict "root" . "name" $account.name "annotations" $account.annotations) | nindent 2 }}
automountServiceAccountToken: {{ $account.automount | default false }}
{{- end }}
