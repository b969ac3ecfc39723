apiVersion: v2
name: quorate
description: A Git server that replicates each repository with Raft
type: application
version: 0.5.0
appVersion: 0.5.0
# The SSH sidecar is an init container with a restart policy.
kubeVersion: ">=1.29.0-0"
keywords: [git, raft]
