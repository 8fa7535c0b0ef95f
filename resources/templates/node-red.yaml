name: node-red
services:
  web:
    image: nodered/node-red:5.0
    restart: always
    environment:
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:?}
      CREDENTIAL_SECRET: ${CREDENTIAL_SECRET:?}
    volumes: [data:/data]
    configs: [{source: settings, target: /data/settings.js}]
    healthcheck:
      test: [CMD, node, -e, "net.connect(1880, '127.0.0.1', process.exit)"]
      interval: 10s
      start_period: 5m
volumes:
  data: {x-quarterdeck-size: 20g}
configs:
  settings:
    content: |
      const {createHash, timingSafeEqual} = require("crypto");
      const digest = text => createHash("sha256").update(String(text)).digest();
      const expected = digest(process.env.ADMIN_PASSWORD);
      const find = async name => name === "admin" ? {username: name, permissions: "*"} : null;
      module.exports = {
        uiPort: 1880,
        flowFile: "flows.json",
        credentialSecret: process.env.CREDENTIAL_SECRET,
        adminAuth: {
          type: "credentials",
          users: find,
          authenticate: (name, given) => find(timingSafeEqual(digest(given), expected) && name),
        },
      };

x-quarterdeck-template:
  title: Node-RED
  description: Flows that wire devices and services together
  web: web:1880
  needsDomain: true
  generated: [ADMIN_PASSWORD, CREDENTIAL_SECRET]
  password: ADMIN_PASSWORD
  firstUse: "Log in as admin."
  ranOn: npm's Node-RED 4.0
