# Three nodes on Kubernetes. docs/operating/containers.md creates the two secrets and initializes the cluster.
# The Helm chart of docs/operating/kubernetes.md does that by itself, and has more options.
# test/e2e/container.sh reads the arguments, probes and mounts line by line, so keep their layout.

# One DNS name for all nodes, and one for each. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: quorate-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: quorate}
  ports:
    - {name: peer, port: 7081}
---
# The address for clients. It leads to ready nodes only.
apiVersion: v1
kind: Service
metadata:
  name: quorate
spec:
  selector: {app: quorate}
  ports:
    - {name: https, port: 443, targetPort: https}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: quorate}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: quorate-peers
  replicas: 3
  # A node is ready only with a majority, so no pod may wait for another one.
  podManagementPolicy: Parallel
  # Gives load balancers time to find a new pod.
  minReadySeconds: 30
  selector:
    matchLabels: {app: quorate}
  template:
    metadata:
      labels: {app: quorate}
    spec:
      # A node announces its stop for 5 s, and then gives running requests 30 s.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      # Otherwise Kubernetes adds variables named QUORATE_* for the services above.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 708
        runAsGroup: 708
        fsGroup: 708
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: quorate}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: quorate}
      containers:
        - name: quorate
          image: registry.example.org/quorate:0.5.0
          args:
            - serve
            - --data=/var/lib/quorate
            - --http=[::]:7080
            - --tls-cert=/etc/quorate/tls/tls.crt
            - --tls-key=/etc/quorate/tls/tls.key
            - --peer=[::]:7081
            - --advertise=$(POD_NAME).quorate-peers:7081
            - --join=quorate-peers:7081
            - --peer-ca=/etc/quorate/peer/ca.crt
            - --peer-cert=/etc/quorate/peer/node.crt
            - --peer-key=/etc/quorate/peer/node.key
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: https, containerPort: 7080}
            - {name: peer, containerPort: 7081}
          # Allows an hour for the start, which may replay a log or migrate data.
          startupProbe:
            httpGet: {scheme: HTTPS, port: 7080, path: /livez}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {scheme: HTTPS, port: 7080, path: /livez}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Kubernetes stops the next pod as soon as this one is ready, so the node must first have caught up.
          readinessProbe:
            httpGet: {scheme: HTTPS, port: 7080, path: "/readyz?replicas=true"}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 2Gi}
            # The node sizes its caches and admits requests by this limit.
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /etc/quorate/tls, readOnly: true}
            - {name: peer, mountPath: /etc/quorate/peer, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: tls
          secret: {secretName: quorate-tls, defaultMode: 0440}
        - name: peer
          secret: {secretName: quorate-peer, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
