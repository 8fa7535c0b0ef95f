// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QList>
#include <QMap>
#include <QStringList>

namespace qd::fleetctl {

struct Flag {
    QString name;
    QString help;
    QString fallback = {}; ///< what it is when nobody says it
    bool isSwitch = false;
    QChar letter = {};
};

/// What was said of a list of flags, as Go's programs read them: one dash or two, `-name value` or
/// `-name=value`.
class Flags {
public:
    /// Takes the flags out of `words`, up to the first that is none, or with `anywhere` all of
    /// them. code::badInput names the flag.
    static Result<Flags> take(const QList<Flag> &known, QStringList *words, bool anywhere);

    /// The variable FLEETCTL_NAME counts where the command line says nothing (F82).
    Result<void> heedEnvironment(const QList<Flag> &known);

    bool isOn(const QString &name) const;
    QString text(const QString &name) const { return m_values.value(name); }
    bool isSaid(const QString &name) const { return m_said.contains(name); }

private:
    QMap<QString, QString> m_values;
    QStringList m_said;
};

} // namespace qd::fleetctl
