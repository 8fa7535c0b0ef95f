// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/discovery.h"

#include <QRegularExpression>
#include <QUrl>

namespace qd::appc {

std::optional<ImageUrls> expandTemplate(const QString &pattern, const Dependency &wanted)
{
    const NameValues defaults{{"version", "latest"}, {"os", "linux"}, {"arch", hostArchitecture()}};
    QString url = QString(pattern).replace("{name}", wanted.imageName);
    for (const NameValue &label : wanted.labels + defaults)
        url.replace(u'{' + label.name + u'}', QUrl::toPercentEncoding(label.value, "+"));
    ImageUrls urls{QString(url).replace("{ext}", "aci"), QString(url).replace("{ext}", "aci.asc")};
    if (urls.image == urls.signature)
        urls.signature += ".asc";
    return urls.image.contains(u'{') ? std::nullopt : std::optional(urls);
}

Discovered parseDiscoveryPage(const QByteArray &html, const Dependency &wanted)
{
    // An unterminated comment extends to the end, which keeps the search linear.
    static const QRegularExpression tags(R"((?is)<!--.*?(?:-->|\z)|<meta\s([^<>]{0,4096}+)>)");
    static const QRegularExpression attributes(
        R"re((?i)(?<![-\w])(name|content)\s*+=\s*+(?|"([^"]*)"|'([^']*)'|([^\s"']+)))re");
    Discovered found;
    for (const auto &tag : tags.globalMatch(QString::fromUtf8(html.left(kMaxDiscoveryPageBytes)))) {
        QMap<QString, QString> values;
        for (const auto &attribute : attributes.globalMatch(tag.captured(1)))
            values.insert(attribute.captured(1).toLower(), attribute.captured(2));
        const QStringList words = values["content"].replace("&amp;", "&").simplified().split(u' ');
        if (words.size() != 2 || !wanted.imageName.startsWith(words[0]) ||
            found.images.size() + found.keys.size() >= kMaxDiscoveredUrls)
            continue;
        if (values["name"] == u"ac-discovery-pubkeys")
            found.keys.append(words[1]);
        else if (const auto urls = expandTemplate(words[1], wanted);
                 urls && values["name"] == u"ac-discovery")
            found.images.append(*urls);
    }
    return found;
}

} // namespace qd::appc
