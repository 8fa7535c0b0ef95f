FROM node-red-root
USER 1000:1000
CMD ["node", "/opt/node-red/node_modules/node-red/red.js", "--userDir", "/data", "flows.json"]
