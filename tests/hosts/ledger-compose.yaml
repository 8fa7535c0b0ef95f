# PostgreSQL, and a web application that reads from it.
name: ledger
services:
  db:
    image: ledger:1
    command:
    - sh
    - -ec
    - |
      if [ ! -e $$PGDATA ]; then
        initdb
        echo host all all all trust >>$$PGDATA/pg_hba.conf
        echo "create table birth as select now()" | postgres --single postgres
      fi
      exec postgres -h '*'
    healthcheck: {test: psql -h 127.0.0.1 postgres -c 'select 1', interval: 1s, start_period: 5m}
    volumes: [data:/data]
  web:
    image: ledger:1
    command: httpd -f -p 8080 -h /srv
    ports: ["8080:8080"]
    stop_grace_period: 1s
    depends_on: {db: {condition: service_healthy}}
    configs: [{source: birth, target: /srv/cgi-bin/birth, mode: 0755}]
volumes:
  data:
configs:
  birth:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\n'
      psql -qtAh db postgres -c 'select extract(epoch from now) from birth' 2>&1
