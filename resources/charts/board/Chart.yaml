apiVersion: v2
name: board
description: A sample with a StatefulSet, a volume, a custom resource, and an account that may list it
version: 1.0.0
