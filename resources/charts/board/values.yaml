image: busybox:latest
greeting: Hello from Helm
