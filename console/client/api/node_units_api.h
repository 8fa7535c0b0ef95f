// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/cluster_api.h"
#include "shared/protocol/api/methods/node_units.h"
#include "shared/protocol/model/node_process.h"
#include "shared/protocol/model/node_unit.h"
#include "shared/protocol/model/unit_run.h"
#include "shared/protocol/model/unit_text.h"

namespace qd::session {

using api::NodeUnitDetails;

/// What a unit is made of, and what an edit of it writes.
struct NodeUnitFiles {
    QString name;          ///< the unit's own, whichever was asked for
    QList<UnitText> files; ///< the unit file, then its drop-ins, as they count
    UnitText ownDropIn;    ///< what `systemctl edit` writes
    UnitText ownFile;      ///< what `systemctl edit --full` writes, instead of the unit file
};

/// What has come of a verb.
struct UnitActed {
    QString job;         ///< empty: it made none
    QString result;      ///< of the job, when its end was waited for: "done", "failed" ...
    QStringList changes; ///< "symlink PATH TARGET", "unlink PATH"
    bool hasInstall = true;
};

/// One node's own units, through whichever node the client is connected to. Errors: those of the
/// engine, code::nodeUnreachable.
class NodeUnitsApi {
public:
    /// `nodeId` empty: the node that is connected to.
    NodeUnitsApi(Client &client, QString nodeId)
        : m_client(client)
        , m_nodeId(std::move(nodeId))
    {
    }
    template <class T>
    using Future = QFuture<Result<T>>;

    Future<QList<NodeUnit>> units() const;
    Future<QList<NodeJob>> jobs() const;
    Future<NodeUnitDetails> status(const QString &unit) const;
    static constexpr qsizetype kMostLinks = 200;
    /// What each of these is tied to; at most kMostLinks at once.
    Future<QList<UnitLinks>> links(const QStringList &units) const;
    /// The same of all units that the engine has loaded, and of `also`.
    Future<QList<UnitLinks>> allLinks(const QString &also = {}) const;
    /// A verb of systemctl; with `wait` it is over when the job has ended, however long that takes.
    Future<UnitActed> act(const QString &verb, const QString &unit, bool wait) const;
    Future<void> cancel(const QString &job) const;
    /// A signal ("TERM") to all processes of a unit, or to one of them.
    Future<void> kill(const QString &unit, const QString &signal, qint32 pid = 0) const;
    /// Lines of a unit file ("MemoryMax=200M") that hold at once, and from then on; with `runtime`
    /// until the next boot.
    Future<void> set(const QString &unit, const QStringList &settings, bool runtime = false) const;
    /// Runs a command as a unit of its own. What is heard of it comes as lines of JSON
    /// (UnitRunNews); it goes on when nobody listens any more.
    std::unique_ptr<ByteStream> run(const UnitRun &what) const;
    Future<NodeUnitFiles> files(const QString &unit) const;
    struct Save {
        QString unit;
        bool full = false; ///< the whole unit file; else its drop-in
        QString text;      ///< empty: the file is removed
        QString sum;       ///< of the file as it was known; code::conflict when it is another now
        bool reload = true;
    };
    /// Gives the file as it is then.
    Future<UnitText> save(const Save &what) const;
    /// Live rows of `nodeUnits` or `nodeJobs`; of `nodeProcesses` and `nodeUse` those of a unit,
    /// or of all.
    std::unique_ptr<Subscription> watch(const QString &collection, const QString &unit = {}) const;

private:
    QCborMap params(const QString &unit = {}) const;
    CallOptions options(int deadlineMs = 10'000) const { return {deadlineMs, m_nodeId}; }
    Client &m_client;
    QString m_nodeId;
};

} // namespace qd::session
