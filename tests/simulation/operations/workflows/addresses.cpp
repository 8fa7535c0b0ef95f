// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/addresses.h"
#include "agent/operations/addresses/allocator.h"
#include "agent/operations/addresses/engine/lease.h"
#include "agent/operations/addresses/interfaces.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"

namespace qd::opsim {
namespace {

/// The lifetime of one second, and the longest delay of the kernel's check.
constexpr qint64 kAddressLifeMs = 2'100;

/// When each kernel will drop each address.
std::map<std::pair<const Process *, QString>, qint64> g_addressExpiryMs;

auto kernelsWith(const QString &address)
{
    return std::ranges::count_if(world().machines, [&address](const Machine &machine) {
        return machine.kernel->isAlive && g_addressExpiryMs[{machine.kernel, address}] > nowMs();
    });
}

void setLifetime(const QString &address, qint64 ms)
{
    if (!currentProcess().isAlive)
        return;
    qint64 &expiryMs = g_addressExpiryMs[{currentMachine().kernel, address}];
    const bool wasPresent = std::exchange(expiryMs, nowMs() + ms) > nowMs();
    if (kernelsWith(address) > 1)
        violated(address + " is in two kernels");
    if (wasPresent != (ms > 0))
        world().noteEffect(currentProcess(), (wasPresent ? "removed " : "added ") + address);
}

/// The API and two Services share two addresses, so one Service waits until the other is deleted.
class FloatAddresses final : public Workflow {
    void extend(Agent &agent) override { agent.use(addresses::start); }

    Task<> run() override
    {
        const api::AddressPoolSet pool{"lan", "10.0.0.100-10.0.0.101"};
        const api::AddressApiSet any;
        QD_CO_TRY(co_await insist(api::kAddressSetPool, pool));
        QD_CO_TRY(co_await insist(api::kAddressSetApi, any));
        // Also if the cluster has never used Kubernetes.
        auto granted = until([] { return !apiAddress().isEmpty(); });
        QD_CO_TRY(co_await granted);
        QD_CO_TRY(co_await createBalancer("first"));
        QD_CO_TRY(co_await createBalancer("second"));
        co_await sleepBetween(1'000, 3'000);
        const kube::Key first{kube::Kind::Service, "default", "first"};
        QD_CO_TRY(co_await deleteObject(first));
        co_return {};
    }

    void check() override
    {
        const auto table = addresses::parseTable(valueOf(addresses::kTableKey)).value();
        QSet<QString> owned;
        for (const addresses::Allocation &each : table.allocations) {
            if (!each.address.isEmpty() && owned.contains(each.address))
                violated(each.address + " has two owners");
            owned.insert(each.address);
        }
    }

    QString unfinished() override
    {
        const auto service = world().objects().find({kube::Kind::Service, "default", "second"});
        const QString address = kube::stringAt(
            kube::objectsAt(service->json, "status.loadBalancer.ingress").value(0), "ip");
        if (address.isEmpty() || address == apiAddress())
            return "the Service has no address of its own";
        return kernelsWith(address) == 1 && kernelsWith(apiAddress()) == 1
                   ? ""
                   : "an address has no holder";
    }

    static QByteArray valueOf(const QString &key)
    {
        return world().log.truth.getLocal({key}).value_or(store::Event()).node.value;
    }
    static QString apiAddress() { return valueOf("/_qd/operations/shared/address-grants/api"); }

    static Task<> createBalancer(const QByteArray &name)
    {
        return createObjects(
            "apiVersion: v1\nkind: Service\nmetadata: {namespace: default, name: " + name +
            "}\nspec: {type: LoadBalancer, ports: [{port: 5432}]}");
    }
};

const bool kHasAddresses = addWorkflow<FloatAddresses>("addresses");

} // namespace
} // namespace qd::opsim

/// Like the real one, it removes only the addresses that this run of the agent has added.
qd::Result<qd::addresses::Obstacles> qd::addresses::Interfaces::sync(const Placements &placements)
{
    for (const QString &address : m_placed.keys()) {
        if (!placements.contains(address)) {
            m_placed.remove(address);
            opsim::setLifetime(address, 0);
        }
    }
    for (const auto &[address, placement] : placements.asKeyValueRange()) {
        const bool keeps = m_clock.monotonicMs() < placement.keepableUntilMs.value_or(0);
        if (m_clock.monotonicMs() >= placement.renewableUntilMs ||
            (m_placed.value(address).isKept && placement.keepableUntilMs && !keeps))
            continue;
        m_placed[address].isKept = keeps;
        opsim::setLifetime(address, keeps ? kMaxKeptLingerMs : opsim::kAddressLifeMs);
    }
    m_hasKept = std::ranges::any_of(opsim::g_addressExpiryMs, [this](const auto &each) {
        const auto &[kernel, address] = each.first;
        return kernel == opsim::currentMachine().kernel && each.second > opsim::nowMs() &&
               m_placed.value(address, {.isKept = true}).isKept;
    });
    return Obstacles();
}
