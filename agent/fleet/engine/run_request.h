// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

namespace qd::fleet {

/// A command for a unit that its desired state cannot express, such as starting a launched unit
/// that has died. Each node that has the unit runs it once, and acknowledges its ID in the unit's
/// state.
struct RunRequest {
    enum class Action { None, Start, Stop, Restart };
    QString id;
    Action action = Action::None;

    bool operator==(const RunRequest &) const = default;
};

/// {"Version":1,"ID":"...","Action":"restart"}
QByteArray encode(const RunRequest &request);
/// An empty request for input that is invalid, longer than 1 KiB or of another version.
RunRequest readRunRequest(const QByteArray &json);

} // namespace qd::fleet
