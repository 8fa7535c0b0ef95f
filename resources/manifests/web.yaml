# Three web servers behind one Service, on port 30080 of every node.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web
data:
  greeting: Hello
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels:
    app: web
spec:
  replicas: 3
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - name: web
          image: busybox
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              echo "$GREETING from $(hostname) on $NODE" >/var/www/index.html
              trap 'exit 0' TERM
              httpd -f -p 8080 -h /var/www &
              echo "Listening on port 8080"
              wait
          env:
            - name: GREETING
              valueFrom:
                configMapKeyRef:
                  name: web
                  key: greeting
            - name: NODE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          ports:
            - name: http
              containerPort: 8080
          resources:
            requests:
              cpu: 10m
              memory: 8Mi
          readinessProbe:
            httpGet:
              path: /
              port: http
            periodSeconds: 2
          lifecycle:
            # Keep serving until every node has stopped sending new connections here.
            preStop:
              exec:
                command: [sleep, "2"]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels:
    app: web
spec:
  type: NodePort
  selector:
    app: web
  ports:
    - name: http
      port: 80
      targetPort: http
      nodePort: 30080
