// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <optional>

namespace qd::update {

/// Bits 48 to 56 of a GPT entry's attributes.
struct BootFlags {
    int priority = 0; ///< 0 to 15; 0: never booted
    int tries = 0;    ///< 0 to 15
    bool successful = false;

    static BootFlags fromAttributes(quint64 attributes);
    /// Keeps the other bits.
    quint64 intoAttributes(quint64 attributes) const;
    bool isBootable() const { return priority > 0 && (successful || tries > 0); }
    bool operator==(const BootFlags &) const = default;
};

/// The index of the bootable entry with the highest priority; the first one wins a tie.
std::optional<qsizetype> chooseBoot(const QList<BootFlags> &all);

/// Gives one entry the highest priority. The others keep their order and are renumbered from 1,
/// except those with priority 0.
QList<BootFlags> prioritized(QList<BootFlags> all, qsizetype index);

} // namespace qd::update
