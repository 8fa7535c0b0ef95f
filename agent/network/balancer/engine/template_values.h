// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QVariant>
#include <functional>

/// A template's value is null, a bool, a qint64, a double, a QString, a QVariantList, a QVariantMap
/// or a KeyValue.
namespace qd::balancer {

/// Of the output and of every string, in UTF-16 units, and of every list.
inline constexpr qsizetype kMaxRenderedSize = 16 << 20;

struct KeyValue {
    QString key;
    QString value;
};

struct TemplateFunction {
    /// A letter per parameter: s(tring), i(nteger), l(ist) or a(ny). A final "?" makes the last one
    /// optional, and a final "*" also repeats it.
    QByteArray parameters;
    std::function<Result<QVariant>(const QVariantList &)> call;
};
using TemplateFunctions = QMap<QString, TemplateFunction>;

/// The functions of the language itself.
TemplateFunctions builtinFunctions();

bool isTruthy(const QVariant &value);
/// As Go's %v. Stops soon after kMaxRenderedSize.
QString formatValue(const QVariant &value);
/// For messages: "string", "list" and so on.
QString kindOfValue(const QVariant &value);

} // namespace qd::balancer

Q_DECLARE_METATYPE(qd::balancer::KeyValue)
