apiVersion: v1
kind: Service
metadata:
  name: postrider
  labels:
    app.kubernetes.io/name: postrider
spec:
  selector:
    app.kubernetes.io/name: postrider
  ports:
    - name: http
      port: 8340
      targetPort: http
