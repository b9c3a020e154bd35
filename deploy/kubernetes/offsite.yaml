# A continuous off-site copy of kubeadm's etcd (OFFSITE.md). Fill in the image, the URL and the public key, and put
# this file into /etc/kubernetes/manifests on each control-plane node. One pod uploads, and the others stand by.
apiVersion: v1
kind: Pod
metadata:
  name: kvbus-offsite
  namespace: kube-system
spec:
  hostNetwork: true
  priorityClassName: system-node-critical
  terminationGracePeriodSeconds: 40
  containers:
    - name: offsite
      image: IMAGE  # that of etcd.yaml
      command:
        - /usr/bin/kvctl
        - --endpoints=https://127.0.0.1:2379
        - --cacert=/pki/ca.crt
        - --cert=/pki/client.crt
        - --key=/pki/client.key
        - offsite
        - copy
        - s3://BUCKET/FOLDER
        - --recipient=PUBLIC_KEY
      env:
        - {name: AWS_SHARED_CREDENTIALS_FILE, value: /aws/credentials}
        - {name: AWS_CONFIG_FILE, value: /aws/config}
      resources:
        requests: {cpu: 50m, memory: 100Mi}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        readOnlyRootFilesystem: true
      volumeMounts:
        - {name: ca, mountPath: /pki/ca.crt, readOnly: true}
        - {name: certificate, mountPath: /pki/client.crt, readOnly: true}
        - {name: key, mountPath: /pki/client.key, readOnly: true}
        - {name: aws, mountPath: /aws, readOnly: true}
        - {name: authorities, mountPath: /etc/ssl/certs/ca-certificates.crt, readOnly: true}
  volumes:
    - {name: ca, hostPath: {path: /etc/kubernetes/pki/etcd/ca.crt, type: File}}
    - {name: certificate, hostPath: {path: /etc/kubernetes/pki/etcd/healthcheck-client.crt, type: File}}
    - {name: key, hostPath: {path: /etc/kubernetes/pki/etcd/healthcheck-client.key, type: File}}
    - {name: aws, hostPath: {path: /etc/kvbus/aws, type: Directory}}
    - {name: authorities, hostPath: {path: /etc/ssl/certs/ca-certificates.crt, type: File}}  # /etc/pki/tls/certs/ca-bundle.crt on Red Hat
