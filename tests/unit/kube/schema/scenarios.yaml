# Writes to a real API server; record.py stores their results in recorded.jsonl. Each document is one object. A step is
# `create`, `apply`, `json`, `merge` or `strategic`, with an optional `manager`, `force` or `status` (the subresource).
path: /api/v1/namespaces/default/pods/full
steps:
- create:
    metadata: {labels: {app: a}, annotations: {empty: "", none: null}, finalizers: [a.io/x, a.io/y]}
    spec:
      hostNetwork: true
      hostPID: false
      serviceAccount: old
      nodeSelector: {disk: ssd}
      securityContext: {runAsUser: 0, supplementalGroups: [1, 2]}
      tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: -1}]
      initContainers: [{name: init, image: "host:5000/init", args: []}]
      containers:
      - name: a
        image: a:1
        ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]
        resources: {limits: {cpu: 0.5, memory: 1024Mi}, requests: {cpu: "0.1"}}
        env:
        - {name: A, value: ""}
        - {name: B, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        - {name: D, valueFrom: {secretKeyRef: {name: s, key: k, optional: false}}}
        livenessProbe: {httpGet: {port: http}, periodSeconds: 0}
        readinessProbe: {grpc: {port: 1}}
        lifecycle: {preStop: {sleep: {seconds: 1}}}
      - {name: b, image: "b@sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"}
      volumes:
      - {name: none}
      - {name: host, hostPath: {path: /x}}
      - {name: map, configMap: {name: m, items: [{key: k, path: p, mode: 0}]}}
      - {name: mixed, projected: {sources: [{serviceAccountToken: {path: t}}, {secret: {name: s}}]}}
- strategic: {metadata: {$deleteFromPrimitiveList/finalizers: [a.io/x], finalizers: [a.io/z], labels: null}}
  manager: other
- strategic:
    status:
      conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-01-02T03:04:05+01:00"}]
      containerStatuses: [{name: a, state: {waiting: {reason: Pulling}}}]
  status: true
  manager: kubelet
---
path: /apis/apps/v1/namespaces/default/deployments/patched
steps:
- create:
    spec:
      selector: {matchLabels: {app: a}}
      template:
        metadata: {labels: {app: a}, creationTimestamp: null}
        spec:
          containers: [{name: a, image: a, env: [{name: A}, {name: B}, {name: C}]}]
          volumes: [{name: v, emptyDir: {}}]
- strategic: {spec: {template: {spec: {containers: [{name: a, env: [{name: "N"}, {name: C, value: c}]}]}}}}
  manager: other
- strategic:
    spec:
      strategy: {$retainKeys: [type], type: Recreate}
      template:
        spec:
          volumes: [{$retainKeys: [name, secret], name: v, secret: {secretName: s}}]
          containers:
          - name: a
            $setElementOrder/env: [{name: C}, {name: D}, {name: A}]
            env: [{name: D}, {name: "N", $patch: delete}]
- strategic: {spec: {template: {spec: {containers: [{$patch: replace}, {name: b, image: b}]}}}}
- strategic: {spec: {template: {spec: {$patch: replace, containers: [{name: c, image: c}]}}}}
- merge: {spec: {replicas: 0, strategy: null, template: {spec: {containers: [{name: d, image: "d:2"}]}}}}
- json:
  - {op: test, path: /spec/replicas, value: 0}
  - {op: add, path: /metadata/labels, value: {a/b: c}}
  - {op: move, from: /metadata/labels/a~1b, path: /metadata/labels/d}
  - {op: copy, from: /spec/template/spec/containers/0, path: /spec/template/spec/containers/-}
  - {op: replace, path: /spec/template/spec/containers/-1/name, value: e}
  - {op: replace, path: /spec/paused, value: true}
  - {op: remove, path: /spec/replicas}
- json: [{op: test, path: /spec/replicas, value: 7}]
- json: [{op: remove, path: /spec/nothing}]
- merge: {spec: {replicas: "3"}}
---
path: /apis/apps/v1/namespaces/default/deployments/applied
steps:
- apply: &first
    metadata: {labels: {a: "1", b: "2"}}
    spec:
      replicas: 2
      paused: false
      selector: {matchLabels: {app: a}}
      template:
        metadata: {labels: {app: a}}
        spec:
          containers:
          - {name: a, image: a, resources: {}, ports: [{containerPort: 80}], env: [{name: A, value: ""}, {name: B}]}
          - {name: b, image: b}
- apply: *first
- strategic: {spec: {replicas: 5, paused: true, template: {spec: {containers: [{name: a, image: a2}]}}}}
  manager: editor
- apply: *first
- apply: {spec: {replicas: 1}}
  manager: scaler
- apply: {metadata: {labels: {b: "2"}}, spec: {template: {spec: {containers: [{name: side, image: s}]}}}}
  manager: injector
- apply: *first
  force: true
- apply:
    spec:
      selector: {matchLabels: {app: a}}
      template:
        metadata: {labels: {app: a}}
        spec: {containers: [{name: c, image: c}, {name: a, image: a, env: [{name: B}, {name: Z}, {name: A}]}]}
- apply: {}
  manager: injector
- apply: {status: {replicas: 3}}
  status: true
---
path: /api/v1/namespaces/default/configmaps/migrated
steps:
- create:
    metadata:
      annotations:
        kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion":"v1","kind":"ConfigMap","data":{"a":"1","b":"1"}}'
    data: {a: "1", b: "1", empty: ""}
    binaryData: {c: AP8=}
  manager: kubectl-client-side-apply
- merge: {data: {b: "2"}}
  manager: editor
- apply: {data: {a: "3", b: "3"}}
  manager: kubectl
- apply: {data: {a: "3"}}
  manager: kubectl
- json: [{op: remove, path: /metadata/managedFields/1}]
- merge: {metadata: {managedFields: [{}]}}
- merge: {data: {d: "4"}}
- apply: {data: {d: "5"}}
---
path: /api/v1/namespaces/default/services/web
steps:
- create: {spec: {clusterIP: None, sessionAffinity: ClientIP, selector: {a: b}, ports: [{name: a, port: 53}]}}
- apply: {spec: {ports: [{name: b, port: 53, protocol: UDP, targetPort: dns}]}}
  manager: other
- apply: {spec: {selector: {c: d}}}
  manager: other
- merge: {spec: {sessionAffinity: None}}
---
path: /api/v1/namespaces/default/services/outside
steps:
- create: {spec: {type: ExternalName, externalName: example.org}}
---
path: /api/v1/namespaces/default/services/balanced
steps:
- create: {spec: {type: LoadBalancer, ports: [{port: 80, nodePort: 30080}]}}
---
path: /api/v1/namespaces/default/secrets/s
steps:
- create: {data: {a: YQ==, b: ""}, stringData: {a: é}, immutable: false}
---
path: /api/v1/namespaces/default/serviceaccounts/s
steps:
- create: {imagePullSecrets: [{name: a}], automountServiceAccountToken: false}
---
path: /api/v1/namespaces/default/endpoints/e
steps:
- create: {subsets: [{addresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}]}
---
path: /api/v1/namespaces/default/events/e
steps:
- create:
    involvedObject: {kind: Pod, namespace: default, name: a}
    firstTimestamp: "2026-01-02T03:04:05Z"
    series: {count: 2, lastObservedTime: "2026-01-02T03:04:05.000120Z"}
---
path: /api/v1/namespaces/n
steps:
- create: {}
---
path: /api/v1/nodes/n
steps:
- create: {spec: {taints: [{key: a, effect: NoSchedule}]}, status: {capacity: {cpu: 2}}}
---
path: /api/v1/namespaces/default/replicationcontrollers/r
steps:
- create: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}
---
path: /apis/apps/v1/namespaces/default/replicasets/r
steps:
- create:
    spec:
      selector: {matchLabels: {a: b}}
      template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
---
path: /apis/apps/v1/namespaces/default/daemonsets/d
steps:
- create:
    spec:
      selector: {matchLabels: {a: b}}
      template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
---
path: /apis/batch/v1/namespaces/default/jobs/j
steps:
- create:
    spec:
      manualSelector: true
      selector: {matchLabels: {a: b}}
      template: {metadata: {labels: {a: b}}, spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
---
path: /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/e
steps:
- create: {addressType: IPv4, endpoints: [{addresses: [10.0.0.1]}], ports: [{port: 80}]}
---
path: /api/v1/namespaces/default/configmaps/omitted
steps:
- create: {data: {a: b}}
- json: [{op: add, path: /data/c}, {op: replace, path: /data/a}]
