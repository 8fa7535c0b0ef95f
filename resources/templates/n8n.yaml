name: n8n
services:
  web:
    image: n8nio/n8n:2.47.7
    restart: always
    environment:
      N8N_HOST: ${QUARTERDECK_DOMAIN:?}
      N8N_WEBHOOK_URL: https://${QUARTERDECK_DOMAIN:?}/
      N8N_EDITOR_BASE_URL: https://${QUARTERDECK_DOMAIN:?}/
      N8N_PROXY_HOPS: "1"
      N8N_ENCRYPTION_KEY: ${N8N_ENCRYPTION_KEY:?}
    volumes: [data:/home/node/.n8n]
    healthcheck:
      test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:5678/healthz"]
      interval: 10s
      start_period: 5m
volumes:
  data: {x-quarterdeck-size: 20g}

x-quarterdeck-template:
  title: n8n
  description: Workflows that connect web services
  web: web:5678
  needsDomain: true
  generated: [N8N_ENCRYPTION_KEY]
  isGuarded: true
  firstUse: "Log in as admin, and create your account. To open the site to others, press Edit, and remove the option password."
