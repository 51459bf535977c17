# Your settings for kubernetes.yml. Copy both files into a folder, and run `kubectl apply -k` on it.
namespace: varve
images:
  - {name: varve, newName: registry.example.com/varve, newTag: "1"}
replicas:
  - {name: varve, count: 3}
# Variables of all pods, such as the keys of S3. VARVE_CONFIG_KEY sets that key of the hosts.
secretGenerator:
  - name: settings
    envs: [settings.env]

resources: [kubernetes.yml]
# These put the namespace into the names of the hosts.
replacements:
  - source: {kind: StatefulSet, fieldPath: metadata.namespace}
    targets:
      - select: {kind: ConfigMap, name: varve}
        fieldPaths: ["data.[journalnode.toml]", "data.[profile.toml]"]
        options: {delimiter: ".", index: 2}
      - select: {kind: ConfigMap, name: varve}
        fieldPaths: ["data.[journalnode.toml]", "data.[profile.toml]"]
        options: {delimiter: ".", index: 5}
      - select: {kind: ConfigMap, name: varve}
        fieldPaths: ["data.[journalnode.toml]", "data.[profile.toml]"]
        options: {delimiter: ".", index: 8}
      - select: {kind: ConfigMap, name: varve}
        fieldPaths: ["data.[journalnode.toml]"]
        options: {delimiter: ".", index: 11}
      - select: {kind: ConfigMap, name: varve}
        fieldPaths: ["data.[journalnode.toml]"]
        options: {delimiter: ".", index: 14}
      - select: {kind: Certificate, name: hosts}
        fieldPaths: [spec.commonName, spec.dnsNames.0, spec.dnsNames.1, spec.dnsNames.2,
                     spec.dnsNames.3, spec.dnsNames.4]
        options: {delimiter: ".", index: 2}
      - select: {kind: Certificate, name: hosts}
        fieldPaths: [spec.dnsNames.5]
        options: {delimiter: ".", index: 1}
