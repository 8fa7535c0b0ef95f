// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/drill.h"

#include "agent/operations/backup/service.h"
#include "agent/operations/volumes/volumes.h"
#include "shared/formats/kube/drill.h"
#include "shared/os/files.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/pods.h"
#include "tests/simulation/operations/workflows/data_tools.h"

#include <QDir>

namespace qd::opsim {
namespace {

constexpr const char *kWiki = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: wiki}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {namespace: wiki, name: pages}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {namespace: wiki, name: wiki}
spec:
  selector: {matchLabels: {app: wiki}}
  template:
    metadata: {labels: {app: wiki}}
    spec:
      containers: [{name: wiki, image: wiki}]
      volumes: [{name: pages, persistentVolumeClaim: {claimName: pages}}]
)";

/// Its pods' program is not that of the shop, so it runs alone.
class RestoreDrill final : public Workflow {
    void extend(Agent &agent) override
    {
        agent.use(volumes::start);
        agent.use(backup::start);
    }

    Task<> prepare() override
    {
        installDataTools();
        g_containerProgram = std::bind_front(&RestoreDrill::runContainer, this);
        QD_CO_TRY(co_await createObjects(kWiki));
        auto written = until([this] { return m_hasPage; });
        QD_CO_TRY(co_await written);
        const api::BackupTarget target{
            "s3:https://storage.invalid/backups", "a long password", "id", "secret"};
        QD_CO_TRY(co_await insist(api::kBackupSetTarget, target));
        QD_CO_TRY(co_await insist(api::kBackupCreate));
        co_return {};
    }

    void runContainer(const Container &container)
    {
        const bool isCopy = kube::drill::isNamespace(container.pod->key.ns);
        for (const Mount &mount : container.mounts) {
            const QString page = mount.path() + "/page";
            if (isCopy != kube::drill::owns({}, mount.volume))
                violated(mount.claim + " has the volume " + mount.volume);
            if (isCopy && readOrEmpty(page) != "text")
                violated("the copy runs without its data");
            if (!isCopy && !std::exchange(m_hasPage, true) && !appendToFile(page, "text"))
                violated("cannot write " + page);
            m_hasCopyRun |= isCopy;
        }
    }

    Task<> run() override
    {
        const api::DrillChange change{"wiki", {}, {}, {}};
        ignore(co_await command(api::kBackupRunDrill, change)); // a crash ends only its stream
        if (stored().name.isEmpty())
            QD_CO_TRY(co_await insist(api::kBackupRunDrill, change));
        co_return {};
    }

    static backup::Drill stored()
    {
        const auto event = world().log.truth.getLocal({backup::kDrillRoot + "/wiki"});
        return event ? *backup::kDrillFormat.decode<backup::Drill>(event->node.value)
                     : backup::Drill();
    }

    /// The first part of a copy that the record does not name; empty if there is none.
    static QString strayPart(const QString &ns)
    {
        QStringList names;
        for (const kube::Kind kind : {kube::Kind::Namespace, kube::kinds::kVolume}) {
            for (const auto &entry : world().objects().all(kind))
                names += entry.first.name;
        }
        for (const Machine &machine : world().machines)
            names += QDir(machine.directory + "/state/kube/volumes").entryList(QDir::Dirs);
        for (const QString &name : names.filter(kube::drill::kPrefix)) {
            if (ns.isEmpty() || !name.startsWith(ns))
                return name;
        }
        return {};
    }

    void check() override
    {
        const backup::Drill drill = stored();
        if (drill.successMs != 0 && !m_hasCopyRun)
            violated("the drill has passed without a pod");
        if (const QString stray = strayPart(drill.ns); !stray.isEmpty())
            violated(stray + " is left behind");
    }

    /// A drill that has lost its node may fail, but it must end, and say so.
    QString unfinished() override
    {
        const backup::Drill drill = stored();
        const bool hasResult =
            drill.successMs != 0 || (world().faults > 0 && !drill.error.isEmpty());
        return drill.phase == backup::Drill::Idle && hasResult
                   ? QString()
                   : "the drill: " + drill.toRow(1).message;
    }
    QStringList leftovers() const override { return {"backup.drill"}; }

    bool m_hasPage = false;
    bool m_hasCopyRun = false;
};

const bool kHasDrill = addWorkflow<RestoreDrill>("drill", kOnlyByName);

} // namespace
} // namespace qd::opsim
