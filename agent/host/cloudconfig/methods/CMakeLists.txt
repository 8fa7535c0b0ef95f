# The agent's cloudconfig.* methods. Separate, so that quarterdeck-cloudinit does not link the agent.
qd_library(qd_cloudconfig_methods LINKS qd_cloudconfig qd_api qd_base qd_control qd_rpc qd_systemd Qt6::Core)
qd_feature(methods.h cloudconfig::startMethods)
