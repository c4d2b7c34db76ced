# A broker with a disk and workers to scale, in a namespace of their own:
#
#   kubectl apply -f deploy/kubernetes/hillsweep.yaml
#   kubectl -n hillsweep create secret generic broker-keys --from-file=keys/
#   kubectl -n hillsweep create secret generic worker-key --from-file=worker.key=keys/pods.key
#   kubectl -n hillsweep scale deployment worker --replicas=20
#   kubectl -n hillsweep port-forward service/broker 7117
#
# keys/ was made by `hillsweep keys new admin me --keys keys` and `... new worker pods --keys keys`.
# The broker copies them when it starts. After a change of keys/:
#
#   kubectl -n hillsweep create secret generic broker-keys --from-file=keys/ --dry-run=client -o yaml |
#       kubectl replace -f -
#   kubectl -n hillsweep rollout restart statefulset broker
apiVersion: v1
kind: Namespace
metadata:
  name: hillsweep
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: hillsweep-guest
value: -1000
preemptionPolicy: Never
description: Workers give way to everybody else; what they have begun goes back within a second.
---
apiVersion: v1
kind: Service
metadata:
  name: broker
  namespace: hillsweep
spec:
  clusterIP: None # the name is the pod's own address, as a StatefulSet wants it
  selector: {app: hillsweep-broker}
  ports:
    - {name: hillsweep, port: 7117, targetPort: 7117}
---
# One broker, never two with the same disk: a StatefulSet, not a Deployment.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: broker
  namespace: hillsweep
spec:
  serviceName: broker
  replicas: 1
  selector:
    matchLabels: {app: hillsweep-broker}
  template:
    metadata:
      labels: {app: hillsweep-broker}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 7117, runAsGroup: 7117, fsGroup: 7117,
                        seccompProfile: {type: RuntimeDefault}}
      initContainers:
        # Key files are refused unless they are their reader's alone, which those of a secret are not.
        - name: keys
          image: hillsweep:0.14.0
          command: [sh, -c, "install -d -m 700 /keys/broker && install -m 600 /secret/* /keys/broker"]
          securityContext: &least
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: keys, mountPath: /keys}
      containers:
        - name: broker
          image: hillsweep:0.14.0
          command: [hillsweep-broker, --listen, "tcp://0.0.0.0:7117", --data, /data, --keys, /keys/broker]
          ports:
            - {containerPort: 7117}
          readinessProbe:
            tcpSocket: {port: 7117}
          securityContext: *least
          resources:
            requests: {cpu: 200m, memory: 128Mi}
            limits: {memory: 2Gi} # it may hold 1 GiB of job documents
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: keys, mountPath: /keys}
      terminationGracePeriodSeconds: 30
      volumes:
        - name: secret
          secret: {secretName: broker-keys}
        - name: keys
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
  namespace: hillsweep
spec: # without replicas: what `scale` said outlives the next `apply`
  selector:
    matchLabels: {app: hillsweep-worker}
  template:
    metadata:
      labels: {app: hillsweep-worker}
    spec:
      priorityClassName: hillsweep-guest
      securityContext: {runAsNonRoot: true, runAsUser: 7117, runAsGroup: 7117, fsGroup: 7117,
                        seccompProfile: {type: RuntimeDefault}}
      initContainers:
        - name: key
          image: hillsweep:0.14.0
          command: [sh, -c, "install -m 600 /secret/worker.key /keys/worker.key"]
          securityContext: &least
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: keys, mountPath: /keys}
      containers:
        - name: worker
          image: hillsweep:0.14.0
          # The threads follow from the pod's limit of cores.
          command: [hillsweep-worker, --broker, "tcp://broker:7117", --keys, /keys/worker.key, --full]
          securityContext: *least
          resources:
            requests: {cpu: 100m, memory: 320Mi} # a pod above its request is evicted first
            limits: {cpu: "4", memory: 1Gi} # ../README.md, "Worker memory"
          volumeMounts:
            - {name: keys, mountPath: /keys}
      terminationGracePeriodSeconds: 10
      volumes:
        - name: secret
          secret: {secretName: worker-key}
        - name: keys
          emptyDir: {medium: Memory}
