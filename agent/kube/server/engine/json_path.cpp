// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/json_path.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::kube::server {

QJsonValue firstAtJsonPath(const QJsonValue &root, const QString &path)
{
    static const QRegularExpression step(
        R"(^(?:\.(?<field>(?:\\.|[^.[\\])+)|\.?\[(?:['"](?<key>[^'"]*)['"]|(?<index>-?\d+):?|\*|)"
        R"(\?\(\s*@(?<test>[-.\w]+)\s*(?<operator>[=!])=\s*['"]?(?<text>[^'"]*?)['"]?\s*\))\]))");
    if (path.isEmpty() || root.isUndefined())
        return root;
    if (path.size() > kMaxJsonPathLength)
        return QJsonValue::Undefined;
    const auto match = step.match(path);
    if (!match.hasMatch())
        return QJsonValue::Undefined;
    const QString rest = path.mid(match.capturedLength());
    if (QString name = match.captured(u"field") + match.captured(u"key"); !name.isEmpty())
        return firstAtJsonPath(root[name.remove(u'\\')], rest);
    const QJsonArray items = root.toArray();
    if (const QString index = match.captured(u"index"); !index.isEmpty())
        return firstAtJsonPath(
            items.at(index.toInt() + (index.startsWith(u'-') ? items.size() : 0)), rest);
    const QString test = match.captured(u"test");
    const bool wantsEqual = match.captured(u"operator") == u"=";
    for (const QJsonValue item : items) {
        if (!test.isEmpty() && (firstAtJsonPath(item, test).toVariant().toString() ==
                                match.captured(u"text")) != wantsEqual)
            continue;
        if (QJsonValue found = firstAtJsonPath(item, rest); !found.isUndefined())
            return found;
    }
    return QJsonValue::Undefined;
}

} // namespace qd::kube::server
