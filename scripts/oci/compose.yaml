# Three servers on one machine. cell-container(7) says how they join, and how to deploy.

x-node: &node
  image: localhost/cell
  user: "1000:1000"
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck: # a node on an empty volume is no server, until it joins
    test: [CMD, sh, -c, 'cell gateway --json | grep -q "\"server\": *true"']

x-environment: &environment
  CELL_SANDBOX: landlock # cell-sandbox(1) says what this mode does not protect
  CELL_STOP_TIMEOUT: 30s
  CELL_HTTP_LISTEN: 0.0.0.0:8080

services:
  one:
    <<: *node
    environment: {<<: *environment, CELL_NODE_NAME: one, CELL_ADDRESS: one}
    volumes: ["one:/var/lib/cell", "backups:/backups", /var/tmp]
    ports: ["127.0.0.1:8080:8080"]
  two:
    <<: *node
    environment: {<<: *environment, CELL_NODE_NAME: two, CELL_ADDRESS: two}
    volumes: ["two:/var/lib/cell", "backups:/backups", /var/tmp]
  three:
    <<: *node
    environment: {<<: *environment, CELL_NODE_NAME: three, CELL_ADDRESS: three}
    volumes: ["three:/var/lib/cell", "backups:/backups", /var/tmp]

volumes:
  backups:
  one:
  two:
  three:
