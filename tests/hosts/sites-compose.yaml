# PostgreSQL on a replicated volume, and a web application that stores a row for each request. Nothing names a node.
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
      sql="select n from rows"
      [ -z "$$QUERY_STRING" ] || sql="insert into rows values ($$((QUERY_STRING)))"
      printf 'Content-Type: text/plain\r\n\r\n'
      PGCONNECT_TIMEOUT=2 PGGSSENCMODE=disable PGSSLMODE=disable psql -qtAh db postgres -c "$$sql" 2>&1 && echo committed
