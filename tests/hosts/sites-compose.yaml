# PostgreSQL on a replicated volume, and a web server that passes each request's body to it. Nothing names a node.
# Starting psql for each request would overload a host on User-Mode Linux.
name: ledger
services:
  db:
    image: ledger:1
    restart: always
    command:
    - sh
    - -ec
    - |
      if [ ! -e $$PGDATA ]; then
        initdb --data-checksums
        echo host all all all trust >>$$PGDATA/pg_hba.conf
        echo "create table rows (n int)" | postgres --single postgres
        sync
      fi
      exec postgres -h '*' -c max_wal_size=64MB -c min_wal_size=32MB
    volumes: [data:/data]
  web:
    image: ledger:1
    restart: always
    command: httpd -f -p 8080 -h /srv
    expose: [8080]
    stop_grace_period: 1s
    depends_on: [db]
    configs: [{source: rows, target: /srv/cgi-bin/rows, mode: 0755}]
    labels:
      traefik.http.routers.ledger.rule: Host(`ledger.example.com`)
      traefik.http.routers.ledger.tls: "true"
volumes:
  data: {x-quarterdeck-replicated: true, x-quarterdeck-size: 300m}
configs:
  rows:
    content: |
      #!/bin/sh
      printf 'Content-Type: application/octet-stream\r\n\r\n'
      exec nc -w 2 db 5432
