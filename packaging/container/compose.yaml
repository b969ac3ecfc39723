# Three nodes on one machine, at https://localhost:7080, 7180 and 7280.
# docs/operating/containers.md creates the certificates and initializes the cluster.

x-node: &node
  image: ${QUORATE_IMAGE:-localhost/quorate}
  entrypoint:
    - quorate
    - serve
    - --data=/var/lib/quorate
    - --http=0.0.0.0:7080
    - --tls-cert=/certificates/localhost.https.pem
    - --tls-key=/certificates/localhost.key
    - --peer=0.0.0.0:7081
    - --join=node1:7081,node2:7081,node3:7081
    - --peer-ca=/certificates/ca.crt
    - --peer-cert=/certificates/localhost.crt
    - --peer-key=/certificates/localhost.key
  restart: unless-stopped
  # A node announces its stop for 5 s, and then gives running requests 30 s.
  stop_grace_period: 60s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

services:
  node1:
    <<: *node
    command: ["--advertise=node1:7081"]
    ports: ["127.0.0.1:${PORT1:-7080}:7080"]
    volumes: ["data1:/var/lib/quorate", "certificates:/certificates:ro"]
  node2:
    <<: *node
    command: ["--advertise=node2:7081"]
    ports: ["127.0.0.1:${PORT2:-7180}:7080"]
    volumes: ["data2:/var/lib/quorate", "certificates:/certificates:ro"]
  node3:
    <<: *node
    command: ["--advertise=node3:7081"]
    ports: ["127.0.0.1:${PORT3:-7280}:7080"]
    volumes: ["data3:/var/lib/quorate", "certificates:/certificates:ro"]

volumes:
  data1:
  data2:
  data3:
  certificates:
    external: true
    name: ${QUORATE_CERTIFICATES:-quorate-certificates}
