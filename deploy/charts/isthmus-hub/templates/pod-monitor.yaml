{{- include "isthmus.ownPodMonitor" (dict "root" $ "name" "isthmus-hub" "namespaces" (list "isthmus-hub")) }}
