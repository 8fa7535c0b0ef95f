// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/agent.h"

#include "agent/cluster/membership/identity.h"
#include "agent/fleet/methods/task_methods.h"
#include "agent/kube/controllers/controllers.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/kube/nodes/nodes.h"
#include "agent/kube/registry/registry.h"
#include "agent/kube/scheduling/scheduler.h"
#include "agent/operations/core/leader.h"
#include "agent/operations/trash/engine/records.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/health.h"
#include "tests/simulation/operations/pods.h"

namespace qd::opsim {
namespace {

class FixedMembers final : public control::Membership {
public:
    QList<control::Member> members() const override
    {
        QList<control::Member> all;
        for (const Machine &machine : world().machines)
            all.append({machine.id, machine.name, machine.address});
        return all;
    }
    void admit(const control::NewMember &, std::function<void(Result<control::Admitted>)>) override
    {
        refuse();
    }
    void remove(const QString &, std::function<void(Result<void>)>) override { refuse(); }
    void promote(const QString &, std::function<void(Result<void>)>) override { refuse(); }
    void transferLeadership(const QString &, std::function<void(Result<QString>)>) override
    {
        refuse();
    }

private:
    static void refuse() { violated("the membership is not simulated"); }
};

FixedMembers g_members;

QMap<QString, QString> machineNames()
{
    static QMap<QString, QString> names;
    for (auto i = names.size(); i < kNodes; ++i)
        names.insert(world().machines[i].id, world().machines[i].name);
    return names;
}

node::NodePaths pathsOn(const Machine &machine)
{
    return {machine.directory + "/state", machine.directory + "/run", machine.directory + "/log"};
}

Task<> purgeNothing()
{
    co_return {};
}

encryption::EncryptedStore::Setup encryptionSetup(const Machine &machine)
{
    return {pathsOn(machine).state, quint64(machine.index + 1), purgeNothing};
}

control::FeatureContext baseContext(Agent &agent, const Machine &machine)
{
    const node::NodePaths paths = pathsOn(machine);
    return {
        .methods = agent.methods,
        .store = agent.store,
        .links = agent.links,
        .clock = agent.clock,
        .machineId = machine.id,
        .engineSocket = paths.unitBus(),
        .events = world(),
        .nodeName = machine.name,
        .membership = g_members,
        .workloads = {paths.state, paths.run, machine.address}};
}

fleet::Service::Setup fleetSetup(const Machine &machine)
{
    return {
        .machineId = machine.id,
        .address = machine.address,
        .presenceTtl = 15,
        .capacity = {qint64(8) << 30, 4'000}};
}

Task<QCborMap> kubectl(Agent *agent, bool creates, QJsonObject object)
{
    const kube::Kind kind =
        std::ranges::find(
            kube::resources(), kube::stringAt(object, "kind"), &kube::Resource::kindName)
            ->kind;
    QD_CO_TRY(co_await agent->cache.sync());
    if (!agent->cache.isActive())
        QD_CO_TRY(co_await agent->api->activate());
    const kube::Key key = kube::keyOf(kind, object);
    const kube::WriteOptions creation;
    const kube::DeleteOptions deletion{.uid = kube::stringAt(object, "metadata.uid")};
    const kube::ObjectPtr found = agent->cache.state().find(key);
    if (creates && !found)
        QD_CO_TRY(co_await agent->api->create(kind, object, creation));
    else if (!creates && found && found->uid == deletion.uid)
        QD_CO_TRY(co_await agent->api->remove(key, deletion));
    co_return QCborMap();
}

} // namespace

void install(const Machine &machine)
{
    const node::NodePaths paths = pathsOn(machine);
    writeTree(paths.state, {{"pki/ca.key", "the first CA"}});
    node::NodeIdentity identity{.cluster = 1, .clusterName = "simulated"};
    identity.self.id = machine.index + 1;
    identity.self.machineId = machine.id;
    identity.self.address = machine.address;
    if (const auto saved = node::saveIdentity(paths, identity); !saved)
        violated(saved.error().text());
}

Agent::Agent(const Machine &machine, size_t appliedEntries)
    : rawStore(appliedEntries)
    , store(encryptionSetup(machine), rawStore, clock)
    , links(security::Credentials(), machine.id, g_members)
    , base(baseContext(*this, machine))
    , fleet(
          fleetSetup(machine), store, std::make_unique<test::FakeBackend>(units), clock,
          machineNames)
    , api(kube::registry::start(store, cache, clock, {}, trash::recordDeletion))
    , events(cache, *api, clock, machine.name)
    , kubernetes{cache, *api, events, clock, machine.name, machine.id, machine.address}
{
    kubernetes.networkStatus = &network;
    config.paths = pathsOn(machine);
    if (const auto used = store.useCa(readOrEmpty(config.paths.pki() + "/ca.key")); !used)
        violated(used.error().text());
    fleet.start();
    const auto keep = [this](auto part) -> auto &
    {
        auto &kept = *part;
        parts.push_back(std::move(part));
        return kept;
    };
    keep(std::make_unique<fleet::TaskMethods>(fleet)).addTo(methods);
    kube::Leadership &leadership = keep(kube::nodes::startLeadership(kubernetes, fleet));
    keep(kube::nodes::start(kubernetes, base, leadership, fleet, 0));
    keep(kube::scheduling::start(kubernetes, leadership, fleet));
    keep(kube::controllers::start(kubernetes, leadership));
    keep(std::make_unique<kube::kubelet::VolumeReclaimer>(kubernetes, trash, config.paths.state));
    kube::kubelet::NodePods &kubelet = keep(startKubelet(*this));
    operations::followLeader(runtime, fleet.engine(), leadership);
    context = std::make_unique<operations::Context>(operations::Context{
        .agent = base,
        .kubernetes = kubernetes,
        .config = config,

        .fleet = fleet,
        .pods = &kubelet,
        .features = features,
        .saveStore = [this] { return rawStore.save(); },
        .view = view,
        .kubelet = kubelet,
        .trash = trash,
        .runtime = runtime});
    // A workflow that has planned work replaces this.
    rpc::serve(
        methods, api::kNodeWork, [](const auto &call) { call.reply(api::Items<PlannedWork>()); });
    methods.add("etcdctl.set", security::Role::Admin, [this](const rpc::CallPtr &call) {
        const QString key = call->params().value(0).toString();
        const QByteArray value = call->params().value(1).toByteArray();
        operations::commit(
            store, value.isEmpty() ? store::deleteRequest(key) : store::putRequest(key, value))
            .spawn(this, [call](const Result<void> &stored) {
                call->reply(stored.map([] { return QCborMap(); }));
            });
    });
    for (const bool creates : {true, false}) {
        methods.add(
            creates ? "kubectl.create" : "kubectl.delete", security::Role::Admin,
            [this, creates](const rpc::CallPtr &call) {
                kubectl(this, creates, call->params().toJsonObject())
                    .spawn(this, std::bind_front(&rpc::Call::reply, call));
            });
    }
}

void Agent::use(Starter start)
{
    if (!started.contains(start))
        features.add(start(*context));
    started.append(start);
}

} // namespace qd::opsim
