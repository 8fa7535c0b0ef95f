// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::units {

/// The agent runs the overlay network; agent/network/overlay/README.md describes the files that
/// connect the two. resources/systemd/quarterdeck-generator has the same unit for systemd.
inline constexpr char kFlanneldService[] =
    R"unit(# The overlay network is part of the agent. This unit starts it and waits for the subnet.
[Unit]
Description=Network fabric for containers (provided by the Quarterdeck agent)
Wants=etcd2.service
After=etcd2.service
Before=early-docker.target
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=90
Restart=on-failure
RestartSec=5
RestartPreventExitStatus=78
ExecStart=/bin/sh -c 'cd "$$0" || exit; umask 077; \
    env | grep ^FLANNELD_ >overlay.request.new; mv overlay.request.new overlay.request; \
    while :; do \
        test -e overlay.request; accepted=$$?; \
        state=; text="Waiting for quarterdeckd"; \
        test -e overlay.status && read -r state text <overlay.status; \
        test "$$state" = off && { echo "$$text"; rm -f overlay.request; exit 78; }; \
        test $$accepted = 1 || { state=; text="Waiting for quarterdeckd"; }; \
        test "$$text" = "$$shown" || printf "%%s\\n" "$$text"; shown=$$text; \
        test "$$state" = ready && exit; sleep 0.1; \
    done' "@RUN@"
ExecStop=/bin/echo "The overlay network keeps running: it is part of quarterdeckd."
[Install]
WantedBy=multi-user.target
)unit";

inline constexpr char kEarlyDockerTarget[] = R"([Unit]
Description=Units that must start before Docker
)";

inline constexpr char kEarlyDockerSocket[] = R"([Unit]
Description=Early Docker Socket for the API
[Socket]
ListenStream=/run/early-docker.sock
SocketMode=0660
[Install]
WantedBy=sockets.target
)";

inline constexpr char kEarlyDockerService[] =
    R"(# A second engine, for containers with --net=host that must run before docker.service.
[Unit]
Description=Early Docker Application Container Engine
Requires=early-docker.socket
After=early-docker.socket
[Service]
Type=notify
# With --bridge=none, dockerd would delete the docker0 of the main engine.
ExecStartPre=-ip link add early-docker0 type bridge
ExecStartPre=ip address replace 169.254.254.1/24 dev early-docker0
# /etc/docker/daemon.json is for the main engine.
ExecStartPre=/bin/sh -c 'echo {} >/run/early-docker.json'
ExecStart=@DOCKERD@ -H fd:// --bridge=early-docker0 --iptables=false --ip-masq=false \
    --ip-forward=false --data-root=/var/lib/early-docker --exec-root=/run/early-docker \
    --pidfile=/run/early-docker.pid --config-file=/run/early-docker.json \
    --containerd-namespace=early --containerd-plugins-namespace=early-plugins \
    --exec-opt native.cgroupdriver=cgroupfs
ExecStopPost=-ip link delete early-docker0
LimitNOFILE=1048576
TasksMax=infinity
Delegate=yes
KillMode=process
[Install]
WantedBy=early-docker.target
)";

} // namespace qd::units
