# docs/operating/kubernetes.md explains these values.

image:
  # Push the image of packaging/container/Containerfile to your registry, and name it here.
  repository: registry.example.org/quorate
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The start of the names of all resources. Empty: the release's name, with "-quorate" unless it contains that word.
fullnameOverride: ""

# The number of nodes. Remove a node from the cluster before you lower it.
replicas: 3

# Allows an upgrade while a pod is not ready, or one that lowers `replicas` by more than one. Either can cost the majority.
skipUpgradeChecks: false

# The DNS names and IP addresses by which clients outside of Kubernetes reach the server.
# The certificate has all of them. The Ingress and the HTTPRoute have only the names.
hosts: []

# The server's configuration file, in TOML. Its keys override those that the chart derives from other values.
config: ""

bootstrap:
  # Founds the cluster with a Job, at the first installation only. With a tool that runs `helm template`, switch it off afterwards.
  enabled: true
  # How long one attempt waits for all nodes.
  waitSeconds: 600

# The first administrator. These values apply only while the cluster has no users.
admin:
  user: admin
  # A Secret with the key `token`. Empty: the chart generates one.
  existingSecret: ""

# HTTPS on the pods.
tls:
  # false: plain HTTP, behind an Ingress or Gateway that speaks HTTPS. Nodes then also forward requests to each other in plain HTTP.
  enabled: true
  # A Secret with `tls.crt` and `tls.key`. Empty: the chart or cert-manager generates one.
  # The chart's certificate is valid for two years, and an upgrade in the second year renews it.
  existingSecret: ""

# TLS between the nodes, which is always on.
peer:
  # A Secret with `ca.crt`, `tls.crt` and `tls.key`. Empty: the chart or cert-manager generates one.
  existingSecret: ""

certManager:
  # Lets cert-manager issue and renew the certificates for which no Secret is named above.
  enabled: false
  # The issuer of the certificate for HTTPS, such as {kind: ClusterIssuer, name: letsencrypt}. Empty: an authority of this release.
  issuerRef: {}

service:
  type: ClusterIP
  # 0: 443 with TLS, and 80 without.
  port: 0
  annotations: {}
  # Also for the Service of SSH.
  ipFamilyPolicy: PreferDualStack

ingress:
  enabled: false
  className: ""
  # The Secret with the Ingress's certificate for `hosts`. Empty: the controller's default certificate.
  tlsSecret: ""
  # A push or a clone can be large and slow. These annotations are for ingress-nginx, and the manual has the settings for Traefik.
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"

# A route of the Gateway API, release 1.4 or later. With `tls.enabled` it comes with a BackendTLSPolicy.
httpRoute:
  enabled: false
  # The HTTPS listeners of Gateways, such as [{name: public, namespace: gateways, sectionName: https}].
  parentRefs: []
  annotations: {}
  # The authority of the pods' certificate, such as [{group: "", kind: ConfigMap, name: company-ca}].
  # Empty: the authority of this release, or the Gateway's system authorities if `tls.existingSecret` or `certManager.issuerRef` is set.
  caCertificateRefs: []

ssh:
  # Serves Git over SSH through an OpenSSH sidecar.
  enabled: false
  # A Secret with the private host key of all pods in `host_key`. Empty: the chart generates one.
  existingSecret: ""
  service:
    type: ClusterIP
    port: 22
    annotations: {}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}

zones:
  # Spreads the pods evenly over zones, and gives each node the zone of its machine. It adds a ClusterRole that may get Nodes.
  enabled: false
  label: topology.kubernetes.io/zone

archive:
  # s3://BUCKET/PREFIX, or a folder below /mnt/archive with `existingClaim`. Empty: no archive.
  target: ""
  # The retention period, such as 30d. Empty: nothing is deleted.
  keep: ""
  # A claim with the access mode ReadWriteMany. All pods mount it at /mnt/archive.
  existingClaim: ""
  # A Secret with the archive's encryption key in `key`. Empty: no encryption.
  keySecret: ""
  s3:
    endpoint: ""
    region: ""
    # A Secret with a file of AWS credentials in `credentials`. Empty: credentials from `extraEnv`, or the ServiceAccount's role.
    existingSecret: ""

lfs:
  # Where LFS files move: s3://BUCKET/PREFIX, or a folder below /mnt/lfs with `existingClaim`. Empty: they stay on the pods' volumes.
  target: ""
  # The most that each pod caches on its volume. Null: the server's default.
  cacheBytes: null
  # Redirects downloads to signed links that last for so long, such as 5m. Empty: no links.
  linkLifetime: ""
  # These mean the same as in `archive`. The claim is mounted at /mnt/lfs.
  existingClaim: ""
  keySecret: ""
  s3:
    endpoint: ""
    region: ""
    existingSecret: ""

restore:
  # The archive to restore, which is read with the settings of `archive`. While this is set, a Job runs instead of the nodes.
  from: ""
  # Further options of `quorate restore`, such as ["--until=2026-12-18 17:00"].
  extraArgs: []

# These need the Prometheus Operator.
metrics:
  serviceMonitor:
    enabled: false
    # A Secret with a robot's token in `token`.
    tokenSecret: ""
    interval: 15s
    # The value of the label `cluster`. Empty: NAMESPACE/NAME.
    cluster: ""
    # Overrides how Prometheus verifies the pods' certificate, for example with `ca` or `serverName`.
    tlsConfig: {}
    labels: {}
  prometheusRule:
    # The alerts cover all clusters that one Prometheus scrapes, so enable them in one release only.
    enabled: false
    labels: {}

networkPolicy:
  # Closes the peer port to all but the pods of this release.
  enabled: false
  # The peers of a NetworkPolicy that may use HTTP and SSH, including the Ingress controller or Gateway, and Prometheus. Empty: all.
  clients: []

persistence:
  size: 100Gi
  # Empty: the default class.
  storageClass: ""

# The node sizes its caches and admits requests by the memory limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# For the pods of the nodes and of the Jobs. Where the platform assigns the ids, as OpenShift does, set the three ids to null.
# The nodes read their volumes and Secrets through fsGroup. The SSH sidecar needs 708 as runAsUser and runAsGroup.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 708
  runAsGroup: 708
  fsGroup: 708
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# "preferred" lets pods share a machine, for a trial. The loss of that machine can then stop the cluster.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

serviceAccount:
  annotations: {}

# For the server's container and the restore Job.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
