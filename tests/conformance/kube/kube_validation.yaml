# Valid objects for kube_validation.py. Seeds of one kind also lend each other their fields and values. No field has a
# zero value that the server omits, because the updates are JSON patches.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: metadata
    generateName: metadata-
    labels: {example.com/app: web}
    annotations: {example.com/note: text}
    finalizers: [example.com/keep]
    ownerReferences: [{apiVersion: example.org/v1, kind: Owner, name: owner, uid: "1", controller: true}]
  data: {a.conf: text}
  binaryData: {b.bin: YQ==}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: fixed}, immutable: true, data: {b.bin: text}}
- {apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls, immutable: true,
   data: {tls.crt: YQ==, tls.key: YQ==}}
- {apiVersion: v1, kind: Secret, metadata: {name: basic}, type: kubernetes.io/basic-auth, data: {username: YQ==}}
- {apiVersion: v1, kind: Secret, metadata: {name: ssh}, type: kubernetes.io/ssh-auth, data: {ssh-privatekey: YQ==}}
- {apiVersion: v1, kind: Secret, metadata: {name: pull}, type: kubernetes.io/dockerconfigjson,
   data: {.dockerconfigjson: e30=}}
- {apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
   metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: account}, secrets: [{name: a}], imagePullSecrets: [{name: b}]}
- apiVersion: v1
  kind: Namespace
  metadata: {name: space, labels: {pod-security.kubernetes.io/warn: baseline}}
  spec: {finalizers: [example.com/keep]}
- apiVersion: v1
  kind: Node
  metadata: {name: node}
  spec:
    unschedulable: true
    providerID: cloud://1
    podCIDRs: [10.9.0.0/24]
    taints: [{key: disk, value: slow, effect: NoSchedule}]
- {apiVersion: v1, kind: Event, metadata: {name: old}, reason: Started, message: text, type: Normal, count: 2,
   involvedObject: {kind: Pod, name: web, namespace: default}}
- {apiVersion: v1, kind: Event, metadata: {name: new}, reason: Started, action: Start, reportingInstance: one,
   reportingComponent: example.com/agent, eventTime: "2026-01-01T00:00:00.000000Z", involvedObject: {kind: Node}}

- apiVersion: v1
  kind: Pod
  metadata:
    name: basics
    annotations: {controller.kubernetes.io/pod-deletion-cost: "5"}
  spec:
    <<: &pod
      schedulerName: none
      automountServiceAccountToken: false
      containers: [&main {name: main, image: localhost/none}]
    restartPolicy: OnFailure
    activeDeadlineSeconds: 6000
    hostname: web
    subdomain: all
    os: {name: linux}
    dnsPolicy: None
    dnsConfig:
      nameservers: [10.0.0.1, 10.0.0.2, 10.0.0.3]
      searches: [example.com]
      options: [{name: ndots, value: "2"}]
    hostAliases: [{ip: 10.0.0.1, hostnames: [db]}]
    imagePullSecrets: [{name: pull}]
    readinessGates: [{conditionType: example.com/ready}]
    shareProcessNamespace: true
    tolerations:
    - {key: disk, operator: Equal, value: slow, effect: NoExecute, tolerationSeconds: 5}
    - {operator: Exists, effect: NoSchedule}
- apiVersion: v1
  kind: Pod
  metadata: {name: resources}
  spec:
    <<: *pod
    containers:
    - <<: *main
      imagePullPolicy: Never
      terminationMessagePolicy: File
      workingDir: /srv
      ports: [{name: http, containerPort: 80, hostPort: 8080, hostIP: 127.0.0.1, protocol: TCP}]
      resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
      resources:
        limits: {cpu: "2", memory: 64Mi, example.com/gpu: "2", hugepages-2Mi: 4Mi}
        requests: {cpu: "1", example.com/gpu: "2"}
- apiVersion: v1
  kind: Pod
  metadata: {name: environment}
  spec:
    <<: *pod
    containers:
    - <<: *main
      envFrom: [{prefix: A_, configMapRef: {name: a}}, {secretRef: {name: b}}]
      env:
      - {name: A, value: a}
      - {name: B, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: "metadata.labels['app']"}}}
      - {name: C, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
      - {name: D, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: 1m}}}
      - {name: E, valueFrom: {configMapKeyRef: {name: a, key: a}}}
      - {name: F, valueFrom: {secretKeyRef: {name: a, key: a}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: probes}
  spec:
    <<: *pod
    terminationGracePeriodSeconds: 20
    initContainers: [{name: side, image: localhost/none, restartPolicy: Always, startupProbe: {grpc: {port: 90}}}]
    containers:
    - <<: *main
      livenessProbe:
        httpGet: {path: /, port: http, scheme: HTTP, httpHeaders: [{name: Accept, value: text}]}
        initialDelaySeconds: 2
        periodSeconds: 2
        timeoutSeconds: 2
        successThreshold: 1
        failureThreshold: 2
        terminationGracePeriodSeconds: 2
      readinessProbe: {tcpSocket: {port: 80}, successThreshold: 2}
      lifecycle: {postStart: {exec: {command: [date]}}, preStop: {sleep: {seconds: 10}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: security}
  spec:
    <<: *pod
    hostNetwork: true
    hostPID: true
    securityContext:
      runAsUser: 1000
      fsGroup: 1000
      fsGroupChangePolicy: Always
      supplementalGroups: [5]
      supplementalGroupsPolicy: Merge
      seccompProfile: {type: RuntimeDefault}
      sysctls: [{name: kernel.shm_rmid_forced, value: "1"}]
    containers:
    - <<: *main
      ports: [{containerPort: 80, hostPort: 80}]
      securityContext:
        runAsGroup: 1000
        allowPrivilegeEscalation: false
        procMount: Default
        appArmorProfile: {type: Unconfined}
        capabilities: {add: [NET_ADMIN], drop: [ALL]}
- apiVersion: v1
  kind: Pod
  metadata: {name: mounts}
  spec:
    <<: *pod
    containers:
    - <<: *main
      volumeMounts:
      - {name: a, mountPath: /a, subPath: a, readOnly: true, recursiveReadOnly: IfPossible, mountPropagation: None}
      - {name: b, mountPath: /b, subPathExpr: $(A), mountPropagation: HostToContainer}
    volumes:
    - {name: a, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
    - {name: b, hostPath: {path: /srv, type: Directory}}
    - {name: c, persistentVolumeClaim: {claimName: data}}
    - {name: d, nfs: &nfs {server: 127.0.0.1, path: /srv}}
- apiVersion: v1
  kind: Pod
  metadata: {name: files}
  spec:
    <<: *pod
    volumes:
    - {name: a, configMap: {name: a, defaultMode: 256, items: [{key: a, path: a, mode: 256}]}}
    - {name: b, secret: {secretName: b, items: [{key: b, path: b}]}}
    - name: c
      downwardAPI:
        items:
        - {path: a, fieldRef: {fieldPath: metadata.labels}}
        - {path: b, resourceFieldRef: {containerName: main, resource: limits.hugepages-2Mi}}
- apiVersion: v1
  kind: Pod
  metadata: {name: projected}
  spec:
    <<: *pod
    volumes:
    - name: a
      projected:
        defaultMode: 256
        sources:
        - configMap: {name: a, items: [{key: a, path: a}]}
        - secret: {name: b, items: [{key: b, path: other}]}
        - downwardAPI: {items: [{path: c, fieldRef: {fieldPath: metadata.name}}]}
        - serviceAccountToken: {path: token, audience: web, expirationSeconds: 600}
- apiVersion: v1
  kind: Pod
  metadata: {name: nodes}
  spec:
    <<: *pod
    schedulingGates: [{name: example.com/wait}]
    nodeSelector: {disk: ssd}
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms:
          - matchExpressions: [{key: zone, operator: In, values: [a]}, {key: cores, operator: Gt, values: ["2"]}]
            matchFields: [{key: metadata.name, operator: In, values: [a]}]
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 5, preference: {matchExpressions: [{key: zone, operator: NotIn, values: [a]}]}}
- apiVersion: v1
  kind: Pod
  metadata: {name: neighbours}
  spec:
    <<: *pod
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: zone
          labelSelector: &selector {matchLabels: {app: web}}
          namespaceSelector: *selector
          namespaces: [default]
          matchLabelKeys: [version]
          mismatchLabelKeys: [other]
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 5, podAffinityTerm: {topologyKey: zone}}]
    topologySpreadConstraints:
    - {maxSkew: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, minDomains: 2, labelSelector: *selector,
       nodeAffinityPolicy: Honor, nodeTaintsPolicy: Ignore, matchLabelKeys: [version]}
    - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}

- apiVersion: v1
  kind: ReplicationController
  metadata: {name: controller}
  spec:
    replicas: 1
    minReadySeconds: 2
    selector: {app: web}
    template: &template {metadata: {labels: {app: web}}, spec: {restartPolicy: Always, containers: [*main]}}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: set}
  spec:
    replicas: 1
    selector: {matchExpressions: [{key: app, operator: In, values: [web]}, {key: old, operator: DoesNotExist}]}
    template: *template
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: rolling}
  spec:
    <<: &workload {selector: *selector, template: *template, minReadySeconds: 2, revisionHistoryLimit: 2}
    replicas: 1
    progressDeadlineSeconds: 60
    strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 10%}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: recreate}, spec: {<<: *workload, strategy: {type: Recreate}}}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: daemons}
  spec: {<<: *workload, updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: stateful}
  spec:
    <<: *workload
    replicas: 0
    serviceName: web
    podManagementPolicy: Parallel
    ordinals: {start: 2}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 2}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: revision}, revision: 2, data: {a: b}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: suspended}
  spec:
    suspend: true
    parallelism: 2
    completions: 2
    backoffLimit: 2
    activeDeadlineSeconds: 6000
    ttlSecondsAfterFinished: 60
    podReplacementPolicy: TerminatingOrFailed
    template:
      metadata: {labels: {app: job}, annotations: {note: text}}
      spec: {restartPolicy: OnFailure, containers: [*main], nodeSelector: {disk: ssd}, tolerations: [{key: disk}]}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: indexed}
  spec:
    completionMode: Indexed
    completions: 4
    parallelism: 1
    backoffLimitPerIndex: 2
    maxFailedIndexes: 2
    successPolicy: {rules: [{succeededIndexes: "0,2-3", succeededCount: 2}]}
    podFailurePolicy:
      rules:
      - {action: FailIndex, onExitCodes: {containerName: main, operator: In, values: [2, 3]}}
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
    template: &once {metadata: {labels: {app: web}}, spec: {restartPolicy: Never, containers: [*main]}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: manual}
  spec: {manualSelector: true, selector: *selector, managedBy: example.com/queue, template: *once}
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: cron}
  spec:
    schedule: "*/5 1-3 * JAN MON"
    timeZone: Europe/Paris
    suspend: true
    concurrencyPolicy: Forbid
    startingDeadlineSeconds: 60
    successfulJobsHistoryLimit: 2
    failedJobsHistoryLimit: 2
    jobTemplate: {spec: {backoffLimit: 2, manualSelector: false, template: *once}}

- apiVersion: v1
  kind: Service
  metadata: {name: inner}
  spec:
    type: ClusterIP
    selector: {app: web}
    ports: [{name: a, port: 80, targetPort: http, protocol: TCP, appProtocol: http}, {name: b, port: 81, targetPort: 8}]
    sessionAffinity: ClientIP
    sessionAffinityConfig: {clientIP: {timeoutSeconds: 60}}
    internalTrafficPolicy: Local
    ipFamilies: [IPv4]
    ipFamilyPolicy: SingleStack
    trafficDistribution: PreferClose
- {apiVersion: v1, kind: Service, metadata: {name: headless}, spec: {clusterIP: None, selector: {app: web}}}
- {apiVersion: v1, kind: Service, metadata: {name: alias}, spec: {type: ExternalName, externalName: example.com}}
- apiVersion: v1
  kind: Service
  metadata: {name: ports}
  spec: {type: NodePort, externalIPs: [192.0.2.1], ports: [{port: 80, nodePort: 30010}]}
- apiVersion: v1
  kind: Service
  metadata: {name: balanced}
  spec:
    type: LoadBalancer
    ports: [{port: 80}]
    externalTrafficPolicy: Local
    healthCheckNodePort: 30020
    loadBalancerClass: example.com/balancer
    allocateLoadBalancerNodePorts: true
- apiVersion: v1
  kind: Endpoints
  metadata: {name: endpoints}
  subsets:
  - addresses: [{ip: 10.0.0.1, hostname: a, nodeName: a}]
    notReadyAddresses: [{ip: 10.0.0.2}]
    ports: &ports [{name: a, port: 80, protocol: TCP, appProtocol: http}, {name: b, port: 81}]
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: slice}
  addressType: IPv4
  endpoints: [{addresses: [10.0.0.1], hostname: a, nodeName: a, zone: a, hints: {forZones: [{name: a}]}}]
  ports: *ports
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: six}, addressType: IPv6,
   endpoints: [{addresses: ["2001:db8::1"]}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: names}, addressType: FQDN,
   endpoints: [{addresses: [example.com]}]}
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata: {name: policy}
  spec:
    podSelector: {matchExpressions: [{key: app, operator: In, values: [web]}]}
    policyTypes: [Ingress, Egress]
    ingress:
    - from: [{podSelector: *selector, namespaceSelector: *selector}, {ipBlock: {cidr: 10.0.0.0/8}}]
      ports: [{port: 80, endPort: 90, protocol: TCP}, {port: http}]
    egress: [{to: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: ingress, annotations: {kubernetes.io/ingress.class: web}}
  spec:
    ingressClassName: web
    defaultBackend: {resource: {apiGroup: example.com, kind: Bucket, name: files}}
    tls: [{hosts: [example.com], secretName: tls}]
    rules:
    - host: "*.example.com"
      http:
        paths:
        - {path: /a, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
        - {path: /b, pathType: ImplementationSpecific, backend: {service: {name: web, port: {name: http}}}}
- apiVersion: networking.k8s.io/v1
  kind: IngressClass
  metadata: {name: class}
  spec:
    controller: example.com/ingress
    parameters: {apiGroup: example.com, kind: Settings, name: a, scope: Namespace, namespace: default}

- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: claim}
  spec: {<<: *claim, storageClassName: none, volumeMode: Filesystem, volumeName: none, selector: *selector}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: local}
  spec:
    <<: &volume {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]}
    storageClassName: manual
    volumeMode: Filesystem
    persistentVolumeReclaimPolicy: Retain
    claimRef: {name: data, namespace: default}
    local: {path: /srv/none}
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a]}]}]}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: host},
   spec: {<<: *volume, hostPath: {path: /srv/none, type: Directory}}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: shared}, spec: {<<: *volume, nfs: *nfs, mountOptions: [ro]}}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: class}
  provisioner: example.com/disks
  parameters: {type: ssd}
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  mountOptions: [ro]
  allowVolumeExpansion: true
  allowedTopologies: [{matchLabelExpressions: [{key: zone, values: [a]}]}]

- {apiVersion: v1, kind: PodTemplate, metadata: {name: template}, template: {spec: {containers: [{name: a, image: a}]}}}
- apiVersion: node.k8s.io/v1
  kind: RuntimeClass
  metadata: {name: boxed}
  handler: runc
  overhead: {podFixed: {cpu: 10m}}
  scheduling: {nodeSelector: {a: b}, tolerations: [{key: a, operator: Exists}]}
- apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  metadata: {name: request}
  spec:
    request: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0\
      bGNBTWhBSlB0czFLbEtaYW9ING01cG1JbgpnRzhsUjQvTkg1Ylp6VmJ2ZjlRU0h4QTRvQUF3QlFZREsyVndBMEVBcjd6RkcxK0Ri\
      TTRIMzduN2Y5Uk04dktyCmQwMnpyTkMrZnRTQks3RUErSzdoSDN1ZDZoN0hHcGVWSDJ6YnU0NHlsellhaVZQWWZBUXc4dExtMkhI\
      T0RnPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg=="
    signerName: example.com/signer
    expirationSeconds: 600
    usages: [client auth]
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: FlowSchema
  metadata: {name: flow}
  spec:
    priorityLevelConfiguration: {name: level}
    matchingPrecedence: 9000
    distinguisherMethod: {type: ByUser}
    rules:
    - subjects: [{kind: User, user: {name: a}}, {kind: ServiceAccount, serviceAccount: {namespace: a, name: a}}]
      resourceRules: [{verbs: [get], apiGroups: ["*"], resources: [pods], namespaces: [a]}]
      nonResourceRules: [{verbs: ["*"], nonResourceURLs: [/a/*]}]
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: PriorityLevelConfiguration
  metadata: {name: level}
  spec:
    type: Limited
    limited:
      nominalConcurrencyShares: 5
      lendablePercent: 5
      limitResponse: {type: Queue, queuing: {queues: 16, handSize: 4, queueLengthLimit: 9}}
- {apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: more}, spec: {cidrs: [10.200.0.0/24]}}
- apiVersion: networking.k8s.io/v1
  kind: IPAddress
  metadata: {name: "2001:db8::1"}
  spec: {parentRef: {group: example.com, resource: gateways, namespace: a, name: a}}
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: {name: gpu}
  spec: {config: [{opaque: {driver: example.com, parameters: {a: b}}}]}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: gpu}
  spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu, allocationMode: ExactCount, count: 2}}]}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaimTemplate
  metadata: {name: gpu}
  spec: {spec: {devices: {requests: [{name: a, firstAvailable: [{name: a, deviceClassName: gpu}]}]}}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: gpus}
  spec:
    driver: example.com
    nodeName: a
    pool: {name: a, generation: 1, resourceSliceCount: 1}
    devices: [{name: a, attributes: {cores: {int: 4}}}]
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  metadata: {name: disks.example.com}
  spec:
    attachRequired: false
    podInfoOnMount: true
    fsGroupPolicy: File
    volumeLifecycleModes: [Ephemeral]
    tokenRequests: [{audience: vault, expirationSeconds: 600}]

- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: {name: none}
  spec: {drivers: [{name: disks.example.com, nodeID: one, topologyKeys: [zone], allocatable: {count: 2}}]}

- apiVersion: storage.k8s.io/v1
  kind: VolumeAttachment
  metadata: {name: attachment}
  spec: {attacher: disks.example.com, nodeName: none, source: {persistentVolumeName: none}}

- apiVersion: storage.k8s.io/v1
  kind: CSIStorageCapacity
  metadata: {name: capacity}
  storageClassName: class
  nodeTopology: {matchLabels: {zone: a}}
  maximumVolumeSize: 1Gi

- apiVersion: storage.k8s.io/v1
  kind: VolumeAttributesClass
  metadata: {name: fast}
  driverName: disks.example.com
  parameters: {tier: gold}

- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: driven}
  spec:
    accessModes: [ReadWriteOnce]
    capacity: {storage: 1Gi}
    storageClassName: none
    csi: {driver: disks.example.com, volumeHandle: one, nodePublishSecretRef: {name: login, namespace: default}}

- apiVersion: v1
  kind: Pod
  metadata: {name: driven}
  spec:
    schedulerName: none
    containers: [{name: main, image: localhost/none}]
    volumes:
    - {name: a, csi: {driver: disks.example.com, nodePublishSecretRef: {name: login}}}
    - name: b
      ephemeral:
        volumeClaimTemplate:
          metadata: {labels: {a: b}}
          spec:
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 1Gi}}
            dataSource: {kind: PersistentVolumeClaim, name: none}

- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: scaler}
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: none}
    minReplicas: 2
    maxReplicas: 4
    metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}
    - type: ContainerResource
      containerResource: {name: memory, container: main, target: &average {type: AverageValue, averageValue: "5"}}
    - {type: Pods, pods: {metric: {name: load}, target: *average}}
    - {type: External, external: {metric: {name: load}, target: &value {type: Value, value: "5"}}}
    - {type: Object, object: {metric: {name: load}, target: *value, describedObject: {kind: Service, name: web}}}
    behavior:
      scaleUp: {stabilizationWindowSeconds: 5, selectPolicy: Min, policies: [{type: Pods, value: 2, periodSeconds: 9}]}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: minimum},
   spec: {minAvailable: 2, selector: *selector, unhealthyPodEvictionPolicy: AlwaysAllow}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: maximum}, spec: {maxUnavailable: 10%}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 5, preemptionPolicy: Never}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: lease},
   spec: {holderIdentity: a, leaseDurationSeconds: 5, leaseTransitions: 2, renewTime: "2026-01-01T00:00:00.000000Z"}}
- apiVersion: v1
  kind: LimitRange
  metadata: {name: limits}
  spec:
    limits:
    - {type: Container, min: {cpu: "1"}, defaultRequest: {cpu: "2"}, default: {cpu: "3"}, max: {cpu: "4"},
       maxLimitRequestRatio: {cpu: "2"}}
    - {type: Pod, max: {memory: 1Gi}}
    - {type: PersistentVolumeClaim, min: {storage: 1Gi}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: counts}, spec: {hard: {services: "5", count/jobs.batch: "5"}}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: idle}, spec: {hard: {pods: "5"}, scopes: [BestEffort]}}
- apiVersion: v1
  kind: ResourceQuota
  metadata: {name: scoped}
  spec:
    hard: {requests.cpu: "5"}
    scopes: [Terminating, NotBestEffort]
    scopeSelector:
      matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [high]}
      - {scopeName: Terminating, operator: Exists}

- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: role},
   rules: [&rule {apiGroups: [apps], resources: [deployments], resourceNames: [web], verbs: [get]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: role},
   rules: [*rule, {nonResourceURLs: [/healthz], verbs: [get]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: sum},
   aggregationRule: {clusterRoleSelectors: [*selector]}}
- &binding
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: binding}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
  subjects:
  - {kind: ServiceAccount, name: web, namespace: default}
  - {kind: User, name: ann, apiGroup: rbac.authorization.k8s.io}
- {<<: *binding, kind: ClusterRoleBinding}

- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: validating}
  webhooks:
  - <<: &hook {name: hook.example.com, sideEffects: None, admissionReviewVersions: [v1]}
    clientConfig: {service: {namespace: default, name: none, path: /check, port: 8443}}
    rules:
    - {operations: [CREATE, UPDATE], apiGroups: [example.org], apiVersions: [v1], resources: [a, b/status], scope: "*"}
    - {operations: ["*"], apiGroups: [example.net], apiVersions: ["*"], resources: ["*"]}
    failurePolicy: Ignore
    matchPolicy: Exact
    timeoutSeconds: 5
    namespaceSelector: *selector
    objectSelector: *selector
    matchConditions: [{name: always, expression: "true"}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata: {name: mutating}
  webhooks: [{<<: *hook, clientConfig: &client {url: "https://127.0.0.1:1/"}, reinvocationPolicy: IfNeeded}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: policy}
  spec:
    failurePolicy: Ignore
    paramKind: {apiVersion: v1, kind: ConfigMap}
    matchConstraints: &constraints
      matchPolicy: Exact
      objectSelector: *selector
      resourceRules:
      - {operations: [CREATE], apiGroups: [example.org], apiVersions: [v1], resources: [a], resourceNames: [b]}
    matchConditions: [{name: always, expression: "true"}]
    variables: [{name: limit, expression: "int(params.data.limit)"}]
    validations: [{expression: "variables.limit > 0", message: low, messageExpression: "'low'", reason: Forbidden}]
    auditAnnotations: [{key: note, valueExpression: "'seen'"}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: {name: binding}
  spec:
    policyName: policy
    paramRef: {name: limits, namespace: default, parameterNotFoundAction: Allow}
    matchResources: *constraints
    validationActions: [Warn, Audit]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: gadgets.example.com}
  spec:
    group: example.com
    scope: Cluster
    names: {plural: gadgets, kind: Gadget}
    conversion: {strategy: Webhook, webhook: {clientConfig: *client, conversionReviewVersions: [v1]}}
    versions:
    - {name: v1, served: false, storage: true, schema: {openAPIV3Schema: {type: object}}}
    - {name: v2, served: false, storage: false, schema: {openAPIV3Schema: {type: object}}, deprecated: true,
       deprecationWarning: Use v1}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {plural: widgets, singular: widget, kind: Widget, listKind: Widgets, shortNames: [wd], categories: [toys]}
    versions:
    - name: v1
      served: true
      storage: true
      subresources:
        scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size, labelSelectorPath: .status.selector}
      additionalPrinterColumns: [{name: Size, type: integer, format: int32, jsonPath: .spec.size}]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [colour]
              properties:
                size: {type: integer, minimum: 1, maximum: 9, default: 2}
                colour: {type: string, pattern: "^[a-z]+$", maxLength: 9}
                port: {x-kubernetes-int-or-string: true}
                free: {type: object, x-kubernetes-preserve-unknown-fields: true, x-kubernetes-map-type: atomic}
                tags: {type: object, additionalProperties: {type: string, enum: [a, other]}}
                parts:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items: {type: object, required: [name], properties: {name: {type: string}}}
- apiVersion: example.com/v1
  kind: Widget
  metadata: {name: widget, finalizers: [example.com/keep]}
  spec: {size: 2, colour: red, port: 80, free: {a: b}, tags: {a: a}, parts: [{name: a}]}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1.extra.example.com}
  spec:
    group: extra.example.com
    version: v1
    groupPriorityMinimum: 100
    versionPriority: 10
    insecureSkipTLSVerify: true
    service: {namespace: default, name: none, port: 8443}
