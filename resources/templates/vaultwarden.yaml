name: vaultwarden
services:
  web:
    image: vaultwarden/server:1.37.5
    restart: always
    environment:
      DOMAIN: https://${QUARTERDECK_DOMAIN:?}
      SIGNUPS_ALLOWED: "false"
      ADMIN_TOKEN: ${ADMIN_TOKEN:?}
    volumes: [data:/data]
volumes:
  data: {x-quarterdeck-size: 20g}

x-quarterdeck-template:
  title: Vaultwarden
  description: A password server for Bitwarden's apps
  web: web:80
  needsDomain: true
  generated: [ADMIN_TOKEN]
  password: ADMIN_TOKEN
  firstUse: "Open /admin with the password, and invite your email address. Then create its account."
