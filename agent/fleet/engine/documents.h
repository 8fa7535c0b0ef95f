// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/requirements.h"
#include "shared/protocol/model/fleet_task.h"

#include <QByteArray>
#include <QMap>
#include <QString>
#include <optional>

/// fleet's keys and the documents that stand in them, to the byte as fleet writes them
/// (peer-contracts.md 3.4), so that its own tools see the same cluster.
namespace qd::fleet {

/// A JSON string as Go writes it: `<`, `>`, `&` and the two odd line ends are escaped, too.
QByteArray jsonText(const QString &text);
/// Its fields in the order of their names.
QByteArray jsonObject(const QMap<QString, QString> &map);

/// Absolute keys below a prefix.
class Keys {
public:
    explicit Keys(QString prefix = QStringLiteral("/_coreos.com/fleet"))
        : m_prefix(std::move(prefix))
    {
    }
    const QString &prefix() const { return m_prefix; }
    QString machine(const QString &id) const { return below("machines", id); }
    QString machineObject(const QString &id) const { return machine(id) + "/object"; }
    /// Set from outside, over what the machine says of itself; empty: it has none of that name.
    QString machineMetadata(const QString &id, const QString &name) const
    {
        return machine(id) + "/metadata/" + name;
    }
    QString unit(const QString &hash) const { return below("unit", hash); }
    QString job(const QString &name) const { return below("job", name); }
    QString jobObject(const QString &name) const { return job(name) + "/object"; }
    QString targetState(const QString &name) const { return job(name) + "/target-state"; }
    QString target(const QString &name) const { return job(name) + "/target"; }
    QString heartbeat(const QString &name) const { return job(name) + "/job-state"; }
    QString states(const QString &name) const { return below("states", name); }
    QString state(const QString &name, const QString &machine) const
    {
        return states(name) + u'/' + machine;
    }
    QString legacyState(const QString &name) const { return below("state", name); }
    QString lease() const { return m_prefix + "/lease/engine-leader"; }
    QString engineVersion() const { return m_prefix + "/engine/version"; }
    /// Ours, beside fleet's: the sentence of the last decision about a unit.
    QString reason(const QString &name) const { return below("reason", name); }
    /// Ours: how a unit that runs once has ended well, as its state said then.
    QString result(const QString &name) const { return below("result", name); }
    /// Ours: an ExitRecord. A unit name cannot contain a comma.
    QString exitRecord(const QString &name, const QString &machine) const
    {
        return below("exit", name + u',' + machine);
    }
    /// Ours: the latest RunRequest.
    QString request(const QString &name) const { return below("request", name); }
    /// Ours: the unit was launched in a restored backup, and is not started while this key exists.
    QString held(const QString &name) const { return below("held", name); }
    /// Ours: what an operator has asked of a machine.
    QString task(const QString &id) const { return below("task", id); }
    /// Ours: what the machine has for units.
    QString capacity(const QString &machine) const { return below("capacity", machine); }
    /// Ours: which machine may run a unit that must never run twice.
    QString unitLease(const QString &name) const { return below("single", name); }
    /// Ours: the machine's agent starts anew, so that its silence means nothing yet.
    QString pause(const QString &machine) const { return below("pause", machine); }
    /// Ours: "spread" or "pack".
    QString placementPolicy() const { return m_prefix + "/policy/placement"; }
    /// Ours: absent: units are spread anew on request only.
    QString rebalancePolicy() const { return m_prefix + "/policy/rebalance"; }

private:
    QString below(const char *folder, const QString &name) const
    {
        return m_prefix + u'/' + QLatin1String(folder) + u'/' + name;
    }
    QString m_prefix;
};

struct MachineDocument {
    QString id;
    QString publicIp;
    QMap<QString, QString> metadata;
    QString version;
    bool isWorker = false;    ///< fleet's capability DISABLE_ENGINE
    bool usesSystemd = false; ///< as its unit engine; only read, from the versions of its programs

    bool operator==(const MachineDocument &) const = default;
};
QByteArray encode(const MachineDocument &document);
std::optional<MachineDocument> readMachine(const QByteArray &json);

/// unit/<hash>: the text.
QByteArray encodeUnitText(const QString &text);
std::optional<QString> readUnitText(const QByteArray &json);

/// job/<unit>/object: the hash of its text (40 hex digits) as a list of 20 numbers.
struct JobDocument {
    QString hash;
    /// Ours: the unit had run to its end with an earlier text, and is not to run again for this
    /// one.
    bool keepsResult = false;

    bool operator==(const JobDocument &) const = default;
};
QByteArray encodeJob(const QString &name, const QString &hash, bool keepsResult = false);
std::optional<JobDocument> readJob(const QByteArray &json);

/// What has come of asking the unit engine for a start.
struct StartOutcome {
    QString result;     ///< systemd's word of the job's end, "refused", "skipped"; empty: none yet
    QString error;      ///< why it does not run; empty after "done"
    qint64 endedUs = 0; ///< wall clock

    bool isRefusal() const { return result == QLatin1String("refused"); }
    bool operator==(const StartOutcome &) const = default;
};

/// states/<unit>/<machine>. What fleet does not know follows after its own fields, which its tools
/// pass over.
struct StateDocument {
    QString loadState;
    QString activeState;
    QString subState;
    QString machineId;
    QString unitHash;
    QString invocationId;
    qint32 mainPid = 0;
    qint64 sinceUs = 0; ///< wall clock of the last change of the active state; 0 = unknown
    StartOutcome start; ///< of the last start that fleet has asked for
    /// The last RunRequest that the node has run. Absent: it is a fleetd, which runs none.
    std::optional<QString> requestId = {};

    bool operator==(const StateDocument &) const = default;
};
QByteArray encode(const StateDocument &document);
std::optional<StateDocument> readState(const QByteArray &json);

struct LeaseDocument {
    QString machineId;
    int version = 1;
    bool leads = false; ///< it does all of the leader's work, unlike fleetd

    bool operator==(const LeaseDocument &) const = default;
};
QByteArray encode(const LeaseDocument &document);
/// A bare machine id is version 0.
LeaseDocument readLease(const QByteArray &value);

/// Ours: where the decision put the unit (empty = nowhere), and why.
struct ReasonDocument {
    QString machineId;
    QString sentence;

    bool operator==(const ReasonDocument &) const = default;
};
QByteArray encode(const ReasonDocument &document);
std::optional<ReasonDocument> readReason(const QByteArray &json);

/// The reason of a drain whose cordon ends after the reboot. It is stored, so do not change it.
inline const QString kRebootDrainReason = QStringLiteral("coordinated reboot");

/// Ours: the noun as it is.
QByteArray encode(const FleetTask &task);
std::optional<FleetTask> readTask(const QByteArray &json);

/// Ours: capacity/<machine>, {"Memory":bytes,"CPU":cores}.
QByteArray encode(const Resources &capacity);
Resources readCapacity(const QByteArray &json);

/// Ours: when the engine spreads the units anew by itself.
struct RebalancePolicy {
    qint64 threshold = 0; ///< so much more load on one machine than on another; 0: never
    qint64 pause = 60;    ///< seconds between two moves

    bool operator==(const RebalancePolicy &) const = default;
};
QByteArray encode(const RebalancePolicy &policy);
/// Never, for what is no such document.
RebalancePolicy readRebalancePolicy(const QByteArray &json);

} // namespace qd::fleet
