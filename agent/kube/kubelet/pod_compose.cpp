// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/blocking.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kubelet/device_files.h"
#include "agent/kube/kubelet/engine/compose_plan.h"
#include "agent/kube/kubelet/engine/fixed_addresses.h"
#include "agent/kube/kubelet/engine/seccomp_profile.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "agent/network/overlay/driver/netlink.h"
#include "shared/async/async.h"
#include "shared/formats/kube/compose_addresses.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/os/files.h"
#include "shared/os/socket_table.h"

#include <QFile>
#include <QSysInfo>
#include <linux/capability.h>
#include <sys/resource.h>

namespace qd::kube::kubelet {
namespace {

/// The first chain keeps route_localnet from exposing the pod's loopback addresses to its
/// neighbours.
Result<void> redirectResolver(const QString &namespacePath, const QString &server)
{
    const QString script = QStringLiteral(R"(table ip quarterdeck-resolver {
    chain guard {
        type filter hook prerouting priority -300
        iifname != "lo" ip daddr 127.0.0.0/8 drop
        iifname != "lo" ip saddr 127.0.0.0/8 drop
    }
    chain output {
        type nat hook output priority -110
        ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to %1
    }
    chain postrouting {
        type nat hook postrouting priority 90
        ip saddr 127.0.0.0/8 ip daddr %1 masquerade
    }
}
)")
                               .arg(server);
    return os::inNetworkNamespace(namespacePath, [&]() -> Result<void> {
        QD_TRY(nativeruntime::runProgram({{"nft", "-f", "-"}, script.toLatin1()}));
        if (!writeKernelFile("/proc/sys/net/ipv4/conf/eth0/route_localnet", "1"))
            return errnoFailure("Cannot set route_localnet");
        return {};
    });
}

/// The pod must not respond to ARP for a fixed address, which its neighbours may use too.
Result<void> installFixedAddresses(const QString &namespacePath, const FixedAddressPlan &plan)
{
    constexpr int kLoopbackIndex = 1;
    return os::inNetworkNamespace(namespacePath, [&]() -> Result<void> {
        QD_TRY(nativeruntime::runProgram({{"nft", "-f", "-"}, plan.rules}));
        if (!writeKernelFile("/proc/sys/net/ipv4/conf/eth0/arp_ignore", "1") ||
            !writeKernelFile("/proc/sys/net/ipv4/conf/eth0/arp_announce", "2"))
            return errnoFailure("Cannot restrict ARP");
        QD_TRY_ASSIGN(netlink, network::Netlink::open());
        for (const network::Ipv4 address : plan.own)
            QD_TRY((*netlink)->add(network::Address{kLoopbackIndex, {address, 32}, "lo"}));
        return {};
    });
}

bool hasFixedAddresses(const QJsonObject &pod)
{
    return !boolAt(pod, "spec.hostNetwork") &&
           composepod::optionsOf(pod).contains(composepod::kFixedAddresses);
}

QMap<QString, qint64> ulimitCeilings(bool mayRaise)
{
    static_assert(RLIMIT_NOFILE == 7 && RLIMIT_AS == 9);
    QMap<QString, qint64> ceilings;
    for (const QString &name : composepod::ulimitNames()) {
        rlimit own{};
        getrlimit(__rlimit_resource_t(ceilings.size()), &own);
        ceilings.insert(name, mayRaise ? -1 : qint64(own.rlim_max));
    }
    if (mayRaise)
        ceilings["nofile"] = readOrEmpty("/proc/sys/fs/nr_open").trimmed().toLongLong();
    return ceilings;
}

/// A container takes only the network from a sandbox, which is ready by then.
Result<nativeruntime::SandboxAccess> withOwnNamespaces(
    nativeruntime::SandboxAccess access, const QJsonObject &pod, const PodPaths &paths)
{
    QD_TRY_ASSIGN(users, userNamespaceOf(paths, pod));
    access.users = *users;
    access.readyHook.clear();
    access.ipcNamespacePath = paths.ipcNamespace();
    access.usesHostIpc = boolAt(pod, "spec.hostIPC");
    access.usesHostPids = boolAt(pod, "spec.hostPID");
    return access;
}

Result<void> applySeccompProfile(nativeruntime::Launch &launch, const QJsonObject &pod)
{
    const QString profile = annotationOf(pod, composepod::kSeccompProfile);
    if (profile.isEmpty() || !launch.unconfined)
        return {};
    const auto filter = resolveSeccompProfile(
        profile,
        {QSysInfo::buildCpuArchitecture(), QVersionNumber::fromString(QSysInfo::kernelVersion()),
         launch.process.capabilities});
    if (!filter)
        return fail(filter.error().during("Invalid seccomp profile"));
    launch.seccompFilter = *filter;
    return {};
}

Result<QList<qint64>> groupIdsIn(const QString &imageRoot, const QStringList &names)
{
    QD_TRY_ASSIGN(image, openImage(imageRoot));
    QList<qint64> ids;
    for (const QString &name : names) {
        QD_TRY_ASSIGN(found, image->lookUpUser("0:" + name));
        ids += found->gid;
    }
    return ids;
}

bool allowsPrivileges(const ObjectPtr &ns)
{
    return ns &&
           ns->labels.value("pod-security.kubernetes.io/enforce", "privileged") == u"privileged";
}

} // namespace

/// Few services use Docker's resolver, so a failure does not stop the pod.
Task<> PodWorker::addDockerResolver()
{
    if (m_usesHostNetwork || composepod::serviceOf(m_machine.pod()).isEmpty())
        co_return {};
    const QString path = m_sandbox->access().namespacePath;
    const QString server = dnsAddress(objects().serviceRange());
    const auto done = co_await inWorker(m_services.workers, redirectResolver, path, server);
    if (!done)
        record({true, "DNSConfigForming", "Cannot serve 127.0.0.11: " + done.error().text()});
    co_return {};
}

Task<> PodWorker::applyFixedAddresses()
{
    if (!hasFixedAddresses(m_machine.pod()))
        co_return {};
    QD_CO_TRY_ASSIGN(range, nativeruntime::nodeAddressRange(m_services.layout));
    // Without the overlay, the node's range is the whole pod network.
    const auto all = podNetworkIn(readOrEmpty(m_services.layout.overlayRange()));
    const QString length = all ? QString::number(all->length) : range->subnet.section(u'/', 1);
    const auto podAddress = network::parseSubnet(m_sandbox->address() + u'/' + length);
    if (!podAddress)
        co_return fail(code::notFound, "The pod has no address");
    QD_CO_TRY_ASSIGN(plan, planFixedAddresses(objects(), m_machine.pod(), *podAddress));
    if (plan->rules == m_addressRules)
        co_return {};
    const QString path = m_sandbox->access().namespacePath;
    const auto done = co_await inWorker(m_services.workers, installFixedAddresses, path, *plan);
    if (!done)
        co_return fail(done.error().during("Cannot set up the fixed addresses"));
    m_addressRules = plan->rules;
    co_return {};
}

/// The rules outlast the agent, so a failure leaves the previous ones in place.
Task<> PodWorker::followFixedAddresses()
{
    constexpr std::chrono::seconds kRetryDelay{5};
    m_areAddressesStale = false;
    const auto applied = co_await applyFixedAddresses();
    if (applied || m_sandboxId.isEmpty())
        co_return {};
    record({true, "FixedAddresses", applied.error().text()});
    m_areAddressesStale = true;
    co_await sleepFor(kRetryDelay);
    co_return {};
}

void PodWorker::noteServiceChange()
{
    if (!hasFixedAddresses(m_machine.pod()))
        return;
    m_areAddressesStale = true;
    schedule();
}

/// After a failure, no container of the pod starts, and the next step tries again.
void PodWorker::serveDockerSocket()
{
    const auto served =
        m_dockerSocket.follow(m_machine.pod(), m_paths, m_sandboxId, m_node.dockerView);
    if (!served)
        record({true, "FailedMount", "Cannot serve docker.sock: " + served.error().text()});
}

Result<void> PodWorker::applyComposeOptions(ContainerPlan &plan) const
{
    QD_TRY(m_dockerSocket.mountInto(plan, m_paths));
    if (const QList<DeviceRequest> devices = takeDevices(plan); !devices.isEmpty()) {
        QD_TRY_ASSIGN(equipped, applyDeviceEdits({}, {.devices = devices}));
        plan.launch.hardware.nodes += equipped->hardware.nodes;
    }
    if (hasOwnInit(m_machine.pod())) {
        const QString init = QStringLiteral("/.quarterdeck-init");
        const QJsonObject program{{"path", m_services.layout.monitorProgram}};
        plan.mounts.append(
            {.volume = {{"name", init}, {"hostPath", program}}, .target = init, .readOnly = true});
        plan.launch.process.arguments = QStringList{init, "init"} + plan.launch.process.arguments;
    }
    const QJsonObject options = composepod::optionsOf(m_machine.pod());
    if (const qint64 count = integerAt(options, "pidsLimit"); count > 0)
        plan.launch.limits.maxProcesses = count;
    if (options.contains(u"stopSignal")) {
        QD_TRY_ASSIGN(number, nativeruntime::parseSignal(stringAt(options, "stopSignal")));
        plan.launch.stopSignal = *number;
    }
    plan.launch.process.noNewPrivileges |= boolAt(options, composepod::kNoNewPrivileges);
    applyComposeAppArmor(plan.launch);
    QD_TRY(applySeccompProfile(plan.launch, m_machine.pod()));
    if (!options.contains(u"ulimits"))
        return {};
    // Raising a hard limit takes CAP_SYS_RESOURCE, which the other levels of pod security forbid.
    const ObjectPtr ns = objects().find({Kind::Namespace, {}, m_key.ns});
    const bool mayRaise =
        allowsPrivileges(ns) &&
        (readNodeFacts(m_usesHostNetwork).capabilities >> CAP_SYS_RESOURCE & 1) != 0;
    const QStringList lowered = planUlimits(plan.launch.process, options, ulimitCeilings(mayRaise));
    if (!lowered.isEmpty())
        record(
            {true, "UlimitLowered", "The node or pod security allows only " + lowered.join(u", ")});
    return {};
}

Task<> PodWorker::addNamedGroups(QString imageRoot, ContainerPlan *plan)
{
    const QStringList names =
        stringsAt(composepod::optionsOf(m_machine.pod()), composepod::kGroupNames);
    if (names.isEmpty())
        co_return {};
    const auto ids = co_await inWorker(m_services.workers, groupIdsIn, imageRoot, names);
    if (!ids)
        co_return fail(ids.error().during("group_add"));
    plan->launch.process.groups += *ids;
    co_return {};
}

/// Pod security does not see this option, so its level is checked here.
void PodWorker::applyComposeAppArmor(nativeruntime::Launch &launch) const
{
    const QString name = stringAt(composepod::optionsOf(m_machine.pod()), "appArmor");
    if (name.isEmpty() || !launch.appArmorProfile.isEmpty())
        return;
    // Until the namespace is known, the decision for an earlier run holds.
    const auto hasIt = [&name](auto *run) { return run->record().launch.appArmorProfile == name; };
    const ObjectPtr ns = objects().find({Kind::Namespace, {}, m_key.ns});
    if (ns ? allowsPrivileges(ns) : std::ranges::any_of(m_node.runtime.podContainers(m_uid), hasIt))
        launch.appArmorProfile = name;
    else
        record({true, "AppArmor", "Pod security allows only the default profile, not " + name});
}

/// The pod's own sandbox, or that of the service whose network it shares. Never the node's network.
Result<nativeruntime::SandboxAccess> PodWorker::networkAccess() const
{
    const QJsonObject options = composepod::optionsOf(m_machine.pod());
    const QString service = stringAt(options, "networkOf");
    if (service.isEmpty()) {
        nativeruntime::SandboxAccess access = m_sandbox->access();
        if (boolAt(options, "noNetwork"))
            access.namespacePath.clear();
        return withOwnNamespaces(access, m_machine.pod(), m_paths);
    }
    for (const ObjectPtr &pod : objects().inNamespace(Kind::Pod, m_key.ns)) {
        if (pod->deleting || composepod::serviceOf(pod->json.only(
                                 {"metadata.annotations", "metadata.labels"})) != service)
            continue;
        for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(pod->uid)) {
            const auto &member = instance->record().pod;
            if (instance->status().pid != 0 && !member->access.namespacePath.isEmpty())
                return withOwnNamespaces(member->access, m_machine.pod(), m_paths);
        }
    }
    return fail(
        code::notFound, "it uses the network of " + service + ", which does not run on this node");
}

/// Restarts a container whose network has ended with the pod that owned it.
void PodWorker::followSharedNetwork()
{
    constexpr int kCheckIntervalMs = 1000;
    const QJsonObject &pod = m_machine.pod();
    if (m_machine.isEnding() || !composepod::optionsOf(pod).contains(u"networkOf"))
        return;
    m_networkTimer.start(kCheckIntervalMs);
    const bool hasNetwork = networkAccess().has_value();
    if (!std::exchange(m_hasSharedNetwork, hasNetwork) && hasNetwork)
        noteInputChange();
    const nativeruntime::Instance *run = runningInstance(composepod::serviceOf(pod));
    if (run && !QFile::exists(run->record().pod->access.namespacePath) &&
        std::exchange(m_disconnectedRun, run->record().id) != run->record().id)
        run->requestStop(int(composepod::stopSecondsOf(
            pod, integerAt(pod, "spec.terminationGracePeriodSeconds", 10))));
}

/// A new claim is bound just after its pod has been placed, which is not worth a warning.
Task<ClaimedVolumes> PodWorker::awaitClaims()
{
    constexpr std::chrono::milliseconds pause{50};
    constexpr int maxAttempts = 40;
    const std::function<bool(const QString &)> isRunning = [this](const QString &uid) {
        return std::ranges::any_of(m_node.runtime.podContainers(uid), [](const auto *run) {
            return run->status().pid != 0;
        });
    };
    while (hasStoppingPredecessor(objects(), m_machine.pod(), isRunning) && !m_machine.isEnding())
        co_await sleepFor(4 * pause);
    for (int attempt = 1;; ++attempt) {
        const auto claims = resolveClaims(
            m_node.context.state(), m_machine.pod(), m_services.layout.stateDirectory);
        if (claims || claims.error().code != code::notFound || attempt == maxAttempts)
            co_return claims;
        co_await sleepFor(pause);
    }
}

} // namespace qd::kube::kubelet
