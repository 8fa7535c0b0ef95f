// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QStringList>
#include <optional>

/// Which sections and options unit files have (systemd 252, and fleet's section), and what they are
/// for: the catalogue directives.txt, read.
namespace qd::unitfile {

/// What the unit engine does with an option.
enum class Support {
    Works,
    Refused,  ///< not implemented, and it affects data, placement or confinement
    Harmless, ///< not implemented, and ignored with a warning
};

struct Directive {
    QString section;
    QString name;
    /// Of value: BOOLEAN, SECONDS, COMMAND, UNITS, SIGNAL, STATUS ...; empty when any goes.
    QString kind;
    QStringList values; ///< words that an editor offers
    QString text;       ///< what it is for, a line
    Support support = Support::Works;
};

/// systemd's own; fleet's X-Fleet is somebody's own section to it.
bool isKnownSection(const QString &section);
/// The kind of value that an option takes; nothing when there is no such option.
std::optional<QString> optionKind(const QString &section, const QString &name);
/// Null when there is no such option.
const Directive *directiveOf(const QString &section, const QString &name);
/// All options of a section, sorted: for completion in an editor.
QStringList knownOptions(const QString &section);
/// All sections, X-Fleet too, in the catalogue's order.
QStringList allSections();

} // namespace qd::unitfile
