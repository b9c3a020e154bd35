# Three kvbus members that serve etcd's API at https://kvbus:2379. Before you apply it:
#   - replace IMAGE;
#   - create the secret kvbus-tls with ca.crt, tls.crt and tls.key. The certificate is for servers and clients,
#     has the common name kvbus-member, and names the hosts kvbus and *.kvbus-peers.NAMESPACE.svc.
# Clients need a certificate of the same CA, with another common name.
apiVersion: v1
kind: Service
metadata: {name: kvbus-peers}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # members become ready only after they have found each other
  selector: {app: kvbus}
  ports: [{name: peer, port: 2380}]
---
apiVersion: v1
kind: Service
metadata: {name: kvbus}
spec:
  selector: {app: kvbus}
  ports: [{name: client, port: 2379}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kvbus}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: kvbus}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kvbus}
spec:
  serviceName: kvbus-peers
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: kvbus}}
  template:
    metadata: {labels: {app: kvbus}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: kvbus}}}
      containers:
        - name: kvbus
          image: IMAGE
          command:
            - kvbus-etcd
            - --name=$(POD)
            - --data-dir=/var/lib/kvbus
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=https://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=https://$(POD).$(DOMAIN):2380
            - --initial-cluster=kvbus-0=https://kvbus-0.$(DOMAIN):2380,kvbus-1=https://kvbus-1.$(DOMAIN):2380,kvbus-2=https://kvbus-2.$(DOMAIN):2380
            - --auto-compaction-retention=1h
            - --cert-file=/tls/tls.crt
            - --key-file=/tls/tls.key
            - --trusted-ca-file=/tls/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/tls/tls.crt
            - --peer-key-file=/tls/tls.key
            - --peer-trusted-ca-file=/tls/ca.crt
            - --peer-cert-allowed-cn=kvbus-member
            - --peer-skip-client-san-verification  # a pod's address changes, and the common name is checked instead
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOMAIN, value: kvbus-peers.$(NAMESPACE).svc}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 5, failureThreshold: 120}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2}
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}  # the quota follows this limit
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvbus}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: snapshots, mountPath: /var/tmp}
      volumes:
        - {name: tls, secret: {secretName: kvbus-tls, defaultMode: 0440}}
        - {name: snapshots, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
