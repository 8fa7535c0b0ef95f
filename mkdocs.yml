# The manual. docs/contributing.md, "The manual", describes it.
site_name: Quarterdeck
site_dir: build/manual
use_directory_urls: false
theme: {name: null, custom_dir: tools/manual/theme, search_index_only: true}
hooks: [tools/manual/hooks.py]
extra:
  # The page that the console's Help opens for each view.
  views:
    access: guide/users.md
    address: guide/https.md#use-one-address
    alertReceiver: guide/alerts.md
    applications: guide/applications.md
    audit: guide/users.md#see-who-changed-what
    automations: guide/automations.md
    autonomy: guide/offline.md#keep-running-without-a-quorum
    backup: guide/backups.md
    clusters: guide/console.md#several-clusters
    connect: guide/install.md
    containers: guide/containers.md
    doctor: guide/troubleshooting.md
    encryption: guide/users.md#encrypt-secrets
    exposure: guide/network.md#see-what-outsiders-can-reach
    events: guide/monitoring.md#see-what-happened
    fleet: guide/units.md#choose-where-units-run
    images: guide/containers.md#images
    ingress: guide/https.md
    journal: guide/monitoring.md#read-logs
    monitoring: guide/monitoring.md#connect-prometheus
    network: guide/network.md
    nodes: guide/nodes.md
    overview: guide/console.md#the-overview
    pods: guide/kubernetes.md
    raft: guide/nodes.md#check-the-quorum
    script: guide/scripts.md
    services: guide/units.md#find-a-service
    store: guide/store.md
    terminal: guide/console.md#open-a-shell
    tlsCertificate: guide/https.md#get-a-certificate-that-browsers-trust
    trash: guide/trash.md
    units: guide/units.md
    updates: guide/updates.md
    views: guide/scripts.md#extend-the-console
    volume: guide/volumes.md
