// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QString>

namespace qd {

/// A file that says what a node's unit is: its unit file, or a drop-in.
struct UnitText {
    Q_GADGET
    Q_PROPERTY(QString path MEMBER path)
    Q_PROPERTY(QString text MEMBER text)
    Q_PROPERTY(QString sum MEMBER sum)

public:
    QString path;
    QString text;
    QString sum; ///< SHA-256 of the bytes, in hex; empty: there is no such file

    bool operator==(const UnitText &) const = default;
};

} // namespace qd
