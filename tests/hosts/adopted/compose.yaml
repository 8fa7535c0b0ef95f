# DB_PASSWORD and FLOWS_PORT are only in the shell of `docker compose up`.
x-wordpress: &wordpress
  image: wordpress:1
  restart: always
  environment:
    DB_PASSWORD: ${DB_PASSWORD}
    MOTTO: ${MOTTO:-none}
  depends_on:
    db: {condition: service_healthy}

services:
  db:
    image: mariadb:1
    restart: always
    environment:
      DB_PASSWORD: ${DB_PASSWORD:?}
    healthcheck: {test: [CMD, mariadb-admin, ping], interval: 5s, retries: 60}
    volumes: [db:/var/lib/mysql]
  wordpress:
    <<: *wordpress
    ports: ["8080:80"]
    volumes:
      - uploads:/var/lib/wordpress/wp-content/uploads
      - ./site.conf:/etc/apache2/conf-enabled/site.conf
  reader: *wordpress # the same site, without a volume
  rabbitmq:
    image: rabbitmq:1
    restart: unless-stopped
    ports: ["15672:15672"]
  node-red:
    build: node-red
    restart: on-failure:5
    environment: {STAGE: first}
    ports: ["${FLOWS_PORT}:1880"]
    volumes: [./flows:/data]

volumes:
  db:
  uploads:
