// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/setting_types.h"

#include <optional>

/// Options whose values have a form of their own on the bus, as systemd's own clients send them.
/// Pure.
namespace qd::nodeunits {

using Settings = std::optional<QList<Setting>>; ///< nothing: the value is not right

template <class T>
Settings one(const QString &name, const std::optional<T> &value)
{
    if (!value)
        return std::nullopt;
    return QList<Setting>{{name, QDBusVariant(QVariant::fromValue(*value))}};
}

/// A value's words, with systemd's quotes and escapes.
Settings wordList(const QString &name, const QString &text);

/// Makes properties of what an option's line says.
using SettingForm = Settings (*)(const QString &name, const QString &text);
/// Null: the option's values travel by their kind.
SettingForm formOf(const QString &name);

} // namespace qd::nodeunits
