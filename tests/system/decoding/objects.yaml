# One object of each kind that a control plane does not create by itself.
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
apiVersion: v1
kind: List
items:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec: &workload
    selector: &selector {matchLabels: {app: web}}
    template: &template
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: shop/web:1.4
          args: ["", "yes", "1e3"]
          env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {port: http}}
          resources: {limits: {cpu: 500m, memory: 1Gi}}
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false}
        volumes: [{name: scratch, emptyDir: {}}, {name: settings, configMap: {name: settings}}]
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: *workload}
- {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: *workload}
- {apiVersion: v1, kind: ReplicationController, metadata: {name: old}, spec: {replicas: 0, template: *template}}
- {apiVersion: v1, kind: PodTemplate, metadata: {name: web}, template: *template}
- {apiVersion: batch/v1, kind: Job, metadata: {name: once}, spec: &job {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}
- {apiVersion: batch/v1, kind: CronJob, metadata: {name: daily}, spec: {schedule: "0 3 * * *", suspend: true, jobTemplate: {spec: *job}}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {app.conf: "a = ä\n\n  b = 2\n", empty: ""}, binaryData: {raw: AP8=}}
- {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter}}
- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node}, spec: {podCIDR: 10.1.0.0/24}}
- {apiVersion: v1, kind: LimitRange, metadata: {name: limits}, spec: {limits: [{type: Container, max: {cpu: "2"}}]}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota}, spec: {hard: {services: "9"}}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /disk}}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk},
   spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
- {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: db},
   spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 50%, selector: *selector}}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web}, spec: {podSelector: {}, ingress: [{}]}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: web},
   spec: {controller: example.com/a, parameters: {apiGroup: example.com, kind: Toy, name: a}}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web},
   spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: safe}, handler: safe}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: example.com/disk}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk}, spec: {}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: node}, spec: {drivers: [{name: disk, nodeID: a}]}}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: disk}, storageClassName: fast, capacity: 1Ti}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: disk}, spec: {attacher: disk, nodeName: node, source: {persistentVolumeName: disk}}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: {name: disk}, driverName: disk, parameters: {a: b}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: gpu}, spec: {config: [{opaque: {driver: example.com, parameters: {a: 1}}}]}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: gpu}, spec: &claim {devices: {requests: [{name: a, exactly: {deviceClassName: gpu}}]}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: gpu}, spec: {spec: *claim}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: gpu},
   spec: {driver: example.com, nodeName: node, pool: {name: a, resourceSliceCount: 1}, devices: [{name: a, attributes: {cores: {int: 8}}}]}}
- {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: user},
   spec: {signerName: example.com/a, usages: [client auth], request: SIGNING_REQUEST}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: unused}
  webhooks: &webhooks
  - {name: a.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: shop, name: web}},
     rules: &rules [{operations: [CREATE], apiGroups: [example.com], apiVersions: [v1], resources: [unused]}]}
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: unused}, webhooks: *webhooks}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: unused},
   spec: {matchConstraints: {resourceRules: *rules}, variables: [{name: a, expression: "1"}], validations: [{expression: "true"}]}}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: unused},
   spec: {policyName: unused, validationActions: [Warn]}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: toys.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {kind: Toy, plural: toys}
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
{apiVersion: example.com/v1, kind: Toy, metadata: {name: top}, spec: {weight: 1.5, serial: 9007199254740993}}
