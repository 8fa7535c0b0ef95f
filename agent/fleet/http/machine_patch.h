// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QList>
#include <QString>

namespace qd::fleet::v1 {

/// One key of a machine's metadata, as it is to be (peer-contracts.md 3.3).
struct MetadataChange {
    QString machineId;
    QString name;
    QString value; ///< empty: the machine has none of that name from now on
};

/// The body of a PATCH of the machines: all of it, or code::badInput with fleetd's sentence. Beside
/// `"value":"x"`, as the documentation has it, `"value":{"value":"x"}`, which alone fleetd takes.
Result<QList<MetadataChange>> readMachinePatch(const QByteArray &json);

} // namespace qd::fleet::v1
