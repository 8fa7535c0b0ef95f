name: miniflux
services:
  web:
    image: miniflux/miniflux:2.3.5
    restart: always
    environment:
      BASE_URL: https://${QUARTERDECK_DOMAIN:?}/
      DATABASE_URL: postgres://miniflux:${POSTGRES_PASSWORD:?}@db/miniflux?sslmode=disable
      RUN_MIGRATIONS: "1"
      CREATE_ADMIN: "1"
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:?}
    depends_on:
      db: {condition: service_healthy}
    healthcheck:
      test: [CMD, /usr/bin/miniflux, -healthcheck, auto]
      interval: 10s
      start_period: 5m
  db:
    image: postgres:18
    restart: always
    environment:
      POSTGRES_USER: miniflux
      POSTGRES_DB: miniflux
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?}
    shm_size: 128m
    volumes: [db:/var/lib/postgresql]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, miniflux]
      interval: 10s
      start_period: 5m
volumes:
  db: {x-quarterdeck-size: 20g}

x-quarterdeck-template:
  title: Miniflux
  description: A feed reader, with PostgreSQL
  web: web:8080
  needsDomain: true
  generated: [ADMIN_PASSWORD, POSTGRES_PASSWORD]
  password: ADMIN_PASSWORD
  firstUse: "Log in as admin."
