apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postrider
spec:
  maxUnavailable: 1
  # A database outage makes every pod unready, which must not block node drains.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: postrider
