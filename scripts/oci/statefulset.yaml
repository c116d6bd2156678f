# Three servers in Kubernetes. cell-container(7) says how they join, and how to deploy.
apiVersion: v1
kind: Service
metadata:
  name: cell
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the nodes must find each other while they start
  selector: {app: cell}
  ports:
    - {name: quic, port: 7411, protocol: UDP}
    - {name: tls, port: 7411, protocol: TCP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cell
spec:
  serviceName: cell
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 30 # a replaced server has this time to catch up, before the next one stops
  selector:
    matchLabels: {app: cell}
  template:
    metadata:
      labels: {app: cell}
    spec:
      enableServiceLinks: false # their variables would begin with CELL_
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: node
          image: localhost/cell # replace this with its name in your registry
          imagePullPolicy: IfNotPresent
          env:
            - name: CELL_NODE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: CELL_ADDRESS, value: $(CELL_NODE_NAME).cell}
            - {name: CELL_STOP_TIMEOUT, value: 30s}
            - {name: CELL_HTTP_LISTEN, value: "0.0.0.0:8080"}
            # cell-sandbox(1) says what this mode does not protect.
            - {name: CELL_SANDBOX, value: landlock}
          readinessProbe: # a node on an empty volume is no server, until it joins
            exec: {command: [sh, -c, 'cell gateway --json | grep -q "\"server\": *true"']}
            timeoutSeconds: 5
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: state, mountPath: /var/lib/cell}
            - {name: backups, mountPath: /backups}
            - {name: tmp, mountPath: /tmp}
            - {name: uploads, mountPath: /var/tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: uploads, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
