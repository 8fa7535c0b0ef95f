// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/node_units_api.h"

#include <QPointer>
#include <memory>

namespace qd::models {

/// A unit's text as it is kept somewhere.
struct KeptText {
    QString name; ///< the unit's own, whichever was asked for
    QString text;
    QString path;          ///< of the file that is written; empty: the cluster's store
    QString sum;           ///< of what is kept there; empty: nothing is yet
    QList<UnitText> files; ///< of a node's unit: all that it is made of
};

/// Where a unit file is kept: what an editor reads, writes and asks what is wrong.
class UnitHome {
public:
    using Read = std::function<void(const Result<KeptText> &)>;
    using Checked = std::function<void(const Result<QList<UnitDiagnostic>> &)>;
    using Written = std::function<void(const Result<void> &)>;

    virtual ~UnitHome() = default;
    /// The answers come to `who`, as long as it is there.
    virtual void read(QObject *who, const QString &name, Read done) = 0;
    /// `over`: what it takes the place of; code::conflict when that is not there any more.
    virtual void write(
        QObject *who, const QString &name, const QString &text, const KeptText &over, bool isNew,
        Written done) = 0;
    virtual void check(QObject *who, const QString &name, const QString &text, Checked done) = 0;
};

/// The units that fleet places.
std::unique_ptr<UnitHome> clusterHome(session::Client &client);
/// The files of one node. `full`: the unit file itself; else its drop-in override.conf.
std::unique_ptr<UnitHome> nodeHome(session::Client &client, const QString &nodeId, bool full);

} // namespace qd::models
