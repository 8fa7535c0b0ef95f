name: grafana
services:
  web:
    image: grafana/grafana:13.2
    restart: always
    environment:
      GF_SERVER_ROOT_URL: https://${QUARTERDECK_DOMAIN:?}/
      GF_SECURITY_ADMIN_PASSWORD: ${GF_SECURITY_ADMIN_PASSWORD:?}
      GF_SECURITY_SECRET_KEY: ${GF_SECURITY_SECRET_KEY:?}
    volumes: [data:/var/lib/grafana]
    healthcheck:
      test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 10s
      start_period: 5m
volumes:
  data: {x-quarterdeck-size: 20g}

x-quarterdeck-template:
  title: Grafana
  description: Dashboards for metrics and logs
  web: web:3000
  needsDomain: true
  generated: [GF_SECURITY_ADMIN_PASSWORD, GF_SECURITY_SECRET_KEY]
  password: GF_SECURITY_ADMIN_PASSWORD
  firstUse: "Log in as admin."
