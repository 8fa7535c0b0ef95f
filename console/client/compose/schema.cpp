// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/loader.h"
#include "shared/formats/kube/compose_settings.h"
#include "shared/options/suggest.h"

namespace qd::compose {
namespace {

/// The keys of the Compose specification. In a path, * is any entry of a mapping or a list.
constexpr std::pair<const char *, const char *> kKnownKeys[] = {
    {"", "services volumes networks configs secrets include jobs models name version"},
    {"services.*",
     "annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs "
     "container_name cpus cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime "
     "cpu_shares cpuset credential_spec depends_on deploy develop devices device_cgroup_rules dns "
     "dns_opt dns_search domainname entrypoint environment env_file expose extends external_links "
     "extra_hosts gpus group_add healthcheck hostname image init ipc isolation labels label_file "
     "links logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models "
     "networks network_mode oom_kill_disable oom_score_adj pid pids_limit platform ports "
     "post_start pre_start pre_stop privileged profiles provider pull_policy pull_refresh_after "
     "read_only restart runtime scale secrets security_opt shm_size stdin_open stop_grace_period "
     "stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket user userns_mode uts "
     "volumes volumes_from working_dir"},
    {"services.*.build",
     "additional_contexts args cache_from cache_to context dockerfile dockerfile_inline "
     "entitlements extra_hosts isolation labels network no_cache no_cache_filter platforms "
     "privileged provenance pull sbom secrets shm_size ssh tags target ulimits"},
    {"services.*.configs.*", "source target uid gid mode"},
    {"services.*.secrets.*", "source target uid gid mode"},
    {"services.*.depends_on.*", "condition required restart"},
    {"services.*.deploy", "endpoint_mode labels mode placement replicas resources restart_policy "
                          "rollback_config update_config"},
    {"services.*.deploy.placement", "constraints max_replicas_per_node preferences"},
    {"services.*.deploy.resources", "limits reservations"},
    {"services.*.deploy.resources.limits", "cpus memory pids"},
    {"services.*.deploy.resources.reservations", "cpus memory devices generic_resources"},
    {"services.*.deploy.restart_policy", "condition delay max_attempts window"},
    {"services.*.devices.*", "source target permissions"},
    {"services.*.env_file.*", "path format required"},
    {"services.*.healthcheck", "test disable interval retries start_interval start_period timeout"},
    {"services.*.logging", "driver options"},
    {"services.*.networks.*", "aliases driver_opts gw_priority interface_name ipv4_address "
                              "ipv6_address link_local_ips mac_address priority"},
    {"services.*.ports.*", "target published app_protocol host_ip mode name protocol"},
    {"services.*.post_start.*", "command environment privileged user working_dir"},
    {"services.*.pre_stop.*", "command environment privileged user working_dir"},
    {"services.*.ulimits.*", "soft hard"},
    {"services.*.volumes.*", "type source target read_only bind consistency image tmpfs volume"},
    {"services.*.volumes.*.bind", "create_host_path propagation recursive selinux"},
    {"services.*.volumes.*.tmpfs", "mode size"},
    {"services.*.volumes.*.volume", "labels nocopy subpath"},
    {"networks.*",
     "attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels name"},
    {"volumes.*", "driver driver_opts external labels name"},
    {"secrets.*", "driver driver_opts environment external file labels name template_driver"},
    {"configs.*", "content environment external file labels name template_driver"}};

/// Receives a value, and its name in messages.
using SettingVisitor = std::function<void(const Value &, const QString &)>;

/// Visits the values at `path`, except those that the converter has dealt with as a whole.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the path
void visitSettings(
    const Value &value, const QStringList &path, const QString &name, const SettingVisitor &visit)
{
    if (value.isHandled)
        return;
    if (path.isEmpty())
        return visit(value, name);
    for (size_t i = 0; path[0] == u"*" && i < value.items.size(); ++i)
        visitSettings(value.items[i], path.mid(1), name + u'[' + QString::number(i) + u']', visit);
    for (const auto &[key, field] : value.fields) {
        if (path[0] == u"*" || path[0] == key)
            visitSettings(field, path.mid(1), name.isEmpty() ? key : name + u'.' + key, visit);
    }
}

void checkRefused(
    Context &context, const RefusedSetting &setting, const Value &value, const QString &name)
{
    // The audit judges a list or mapping that stands where some single values work.
    const bool isOtherForm = *setting.exceptions != '\0' && value.kind != Value::Kind::Text;
    if (value.isEmpty() || isOtherForm || value.accept(setting.exceptions))
        return;
    const QString shown = value.scalar.isEmpty() ? QString() : ": " + value.scalar.left(80);
    context.refuseToDeploy(value, name + shown + " is not supported; " + setting.advice);
    value.isHandled = true;
}

} // namespace

void rejectUnknownKeys(Context &context, const Value &model)
{
    for (const auto &[path, keys] : kKnownKeys) {
        const QStringList known = QString(keys).split(u' ');
        const auto check = [&](const Value &value, const QString &) {
            for (const auto &[key, field] : value.fields) {
                if (!context.error && !known.contains(key) && !key.startsWith(u"x-"))
                    context.reject(
                        field, "Unknown key \"" + key.left(80) + "\"." +
                                   options::didYouMean(key.left(80), known));
            }
        };
        visitSettings(model, QString(path).split(u'.', Qt::SkipEmptyParts), {}, check);
    }
}

void auditSettings(Context &context, const Value &model)
{
    for (const RefusedSetting &setting : kRefusedSettings)
        visitSettings(
            model, QString(setting.path).split(u'/'), {},
            std::bind_front(checkRefused, std::ref(context), setting));

    const auto warnOfUnread = [&context](const Value &value, const QString &name) {
        context.audit(value, name, true);
        value.isHandled = true;
    };
    for (const auto &[path, keys] : kHarmlessSettings) {
        for (const QString &key : QString(keys).split(u' '))
            visitSettings(
                model, QString(path).split(u'/', Qt::SkipEmptyParts) << key, {}, warnOfUnread);
    }
    context.audit(model, {});
}

} // namespace qd::compose
