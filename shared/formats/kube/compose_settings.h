// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

/// Each setting of a Compose file works, is refused, or is harmless.
///
/// - It works if the converter reads it.
/// - It is harmless if it cannot affect data, placement or confinement. Then it gets a warning.
/// - Everything else is refused, whether or not kRefusedSettings has advice for it.
///
/// In a path, slashes separate the keys, and * is any entry of a mapping or a list. The converter
/// and the upgrade's check use these lists, and docs/reference/compose.md repeats them.
namespace qd::compose {

struct RefusedSetting {
    const char *path;
    const char *advice;
    const char *exceptions = ""; ///< a pattern of the values that work; an empty value always does
};

inline constexpr RefusedSetting kRefusedSettings[] = {
    {"jobs", "run a service with qdctl compose run, or as a task"},
    {"services/*/blkio_config", "disk I/O cannot be limited"},
    {"services/*/cgroup", "each container has its own cgroup namespace", "private"},
    {"services/*/cgroup_parent", "set limits on the service"},
    {"services/*/cpu_rt_period", "containers get no real-time budget", "0"},
    {"services/*/cpu_rt_runtime", "containers get no real-time budget", "0"},
    {"services/*/cpuset", "limit the service with \"cpus\""},
    {"services/*/deploy/mode", "set deploy.replicas and deploy.placement", "replicated"},
    {"services/*/deploy/resources/reservations/generic_resources", "use \"devices\" or \"gpus\""},
    {"services/*/device_cgroup_rules", "list each device in \"devices\""},
    {"services/*/devices/*", "name a device in /dev, or use \"gpus\"", "/.*"},
    {"services/*/ipc", "services can share only the node's, with host", "host|private|shareable"},
    {"services/*/isolation", "all containers run with runc", "default"},
    {"services/*/label_file", "move the labels into \"labels\""},
    {"services/*/models", "run the model as a service"},
    {"services/*/networks/*/driver_opts", "use \"sysctls\""},
    {"services/*/pid", "services can share only the node's, with host", "host"},
    {"services/*/pre_start", "use a service, and depends_on with service_completed_successfully"},
    {"services/*/provider", "plug-ins cannot run"},
    {"services/*/runtime", "all containers run with runc; for NVIDIA's, use \"gpus\"",
     R"(runc|io\.containerd\.runc\.v2)"},
    {"services/*/security_opt/*", "only apparmor, label, no-new-privileges and seccomp apply",
     "(apparmor|label|seccomp)[:=].+|no-new-privileges([:=](true|false))?"},
    {"services/*/storage_opt", "use a volume"},
    {"services/*/use_api_socket", "mount docker.sock", "false"},
    {"services/*/userns_mode", "containers have the node's user IDs", "host"},
    {"services/*/uts", "set \"hostname\""},
    {"services/*/volumes/*/bind/recursive", "mounts below a path are always included",
     "enabled|readonly"},
    {"services/*/volumes_from/*", "name a service of this project", "(?!container:).*"},
    {"networks/*/driver", "use an ordinary network", "bridge|default|overlay|macvlan|ipvlan"},
    {"networks/*/driver_opts/com.docker.network.bridge.enable_icc",
     "put the services on separate networks", "true|1"},
    {"networks/*/driver_opts/com.docker.network.bridge.enable_ip_masquerade",
     "set \"internal: true\"", "true|1"},
    {"networks/*/driver_opts/com.docker.network.bridge.gateway_mode_ipv4", "set \"internal: true\"",
     "nat|nat-unprotected|routed"},
    {"networks/*/driver_opts/com.docker.network.bridge.host_binding_ipv4",
     "give each port that address", R"(0\.0\.0\.0)"},
    {"networks/*/enable_ipv4", "services have only IPv4", "true"},
    {"secrets/*/driver", "use a \"file\""},
    {"secrets/*/template_driver", "use a \"file\" with the final text"},
    {"configs/*/template_driver", "use \"content\" with variables"}};

/// What the converter has not read of these keys, or below them, is harmless.
struct HarmlessSettings {
    const char *path;
    const char *keys;
};

inline constexpr HarmlessSettings kHarmlessSettings[] = {
    // Descriptions, tools for development, and what Docker ignores too with cgroup v2 on Linux.
    {"services/*", "annotations build cpu_count cpu_percent credential_spec develop labels "
                   "mem_swappiness oom_kill_disable"},
    // Names, priorities and schedules. A memory limit already rules out swap.
    {"services/*", "cpu_shares domainname external_links logging mac_address memswap_limit "
                   "oom_score_adj pull_policy pull_refresh_after"},
    // These work, unless `deploy`, `network_mode` or `pid` overrides them.
    {"services/*", "cpus hostname init mem_limit mem_reservation pids_limit ports restart scale"},
    {"services/*/deploy", "labels restart_policy rollback_config update_config"},
    {"services/*/networks/*", "gw_priority interface_name link_local_ips mac_address priority"},
    {"services/*/volumes/*", "consistency volume"},
    {"services/*/volumes/*/bind", "selinux"},
    // A definition that a service uses is read or refused by then.
    {"", "configs models networks secrets volumes"}};

} // namespace qd::compose
