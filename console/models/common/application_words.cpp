// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/application_words.h"

#include "shared/protocol/health/wording.h"

#include <QRegularExpression>

namespace qd::models {

QString ApplicationWords::name(const QString &key)
{
    return health::shortName(key);
}

QString ApplicationWords::withName(QString text, const QString &key)
{
    if (name(key) == key)
        return text;
    // Not as a part of a URL, or of another name such as "shop/shop-data".
    const QRegularExpression mention(
        R"((?<![\w./:-]))" + QRegularExpression::escape(key) + R"((?![\w/-]|\.\w))");
    return text.replace(mention, name(key));
}

QString ApplicationWords::plain(QString text)
{
    static const QRegularExpression kind(
        "(^|: |Waiting for )(?:Deployment|StatefulSet|DaemonSet|Job)/(?=[a-z0-9])");
    return health::plainWords(text.replace(kind, "\\1"));
}

QString ApplicationWords::cpu(qint64 millicores)
{
    return QString::number(double(millicores) / 10, 'f', millicores < 100 ? 1 : 0) + u'%';
}

} // namespace qd::models
