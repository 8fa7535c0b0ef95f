// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"

#include <QRegularExpression>

/// How the parts of a Compose project are named as objects.
namespace qd::compose {

inline const QString kServiceLabel = QStringLiteral("app.kubernetes.io/component");
/// On a workload: what must hold before it is applied, as in
/// "Deployment/db=ready,Deployment/cache=started,Job/migrate=ready". Dependencies come first among
/// a project's objects.
inline const QString kDependsOn = QStringLiteral("quarterdeck/depends-on");

/// A valid name for a Service, with room for a suffix.
inline QString objectName(const QString &name)
{
    static const QRegularExpression invalid("[^a-z0-9]");
    QString out = name.toLower().replace(invalid, "-");
    if (out.isEmpty() || !out[0].isLetter())
        out.prepend(u'x');
    const bool fits = out.size() <= 48 && !out.endsWith(u'-');
    return fits ? out : out.left(40) + sha256Hex(name.toUtf8()).left(8);
}

} // namespace qd::compose
