// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/fleetd.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/protocol/model/placement.h"

#include <QJsonObject>
#include <QMap>
#include <optional>

namespace qd::fleetctl {

struct Machine {
    QString id;
    QString address;
    QMap<QString, QString> metadata;
};

struct StoredUnit {
    QString name;
    unitfile::UnitFile file;
    QString desired; ///< "inactive", "loaded", "launched"
    QString current; ///< the same; empty for a global unit
    QString machineId;

    bool isGlobal() const;
    QString hash() const;
};

struct UnitState {
    QString name;
    QString hash;
    QString machineId;
    QString load;
    QString active;
    QString sub;
};

/// What the cluster knows, through fleet's API. Each call waits. Errors: nobody answered, or what
/// fleetd said.
class Registry {
public:
    explicit Registry(Fleetd &fleetd)
        : m_fleetd(fleetd)
    {
    }
    /// By their ids.
    Result<QMap<QString, Machine>> machines();
    Result<QList<StoredUnit>> units();
    /// Nothing: there is none of that name.
    Result<std::optional<StoredUnit>> unit(const QString &name);
    /// Of all units, or of one.
    Result<QList<UnitState>> states(const QString &unit = {});
    /// Ours alone: the original fleetd refuses it.
    Result<Placement> explain(const QString &name);

    /// Also in the place of another text. `desired`: empty is inactive.
    Result<void>
    create(const QString &name, const unitfile::UnitFile &file, const QString &desired = {});
    Result<void> desire(const QString &name, const QString &state);
    /// False: there was none.
    Result<bool> destroy(const QString &name);

private:
    Result<Reply> ask(const QByteArray &method, const QString &path, const QByteArray &body = {});
    Result<QList<QJsonObject>>
    pages(const QString &path, const char *items, const QString &query = {});
    Result<void> put(const QString &name, const QJsonObject &body);

    Fleetd &m_fleetd;
};

} // namespace qd::fleetctl
