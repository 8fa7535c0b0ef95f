// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/config.h"
#include "shared/formats/yaml/yaml.h"
#include "shared/os/text_file.h"

#include <algorithm>

namespace qd::node {

namespace {

/// The sections for TLS, and what stands before their keys in the names of the flags.
const QMap<QString, QString> kSections{
    {QStringLiteral("client-transport-security"), QString()},
    {QStringLiteral("peer-transport-security"), QStringLiteral("peer-")}};
const QStringList kSectionKeys{
    QStringLiteral("cert-file"), QStringLiteral("key-file"), QStringLiteral("client-cert-auth"),
    QStringLiteral("trusted-ca-file"), QStringLiteral("auto-tls")};

bool isOfSection(const QString &flag)
{
    return std::any_of(kSections.begin(), kSections.end(), [&flag](const QString &prefix) {
        return flag.startsWith(prefix) && kSectionKeys.contains(flag.mid(prefix.size()));
    });
}

/// A list as its flag would say it.
QString textOf(const YamlNode &value, bool isSwitch)
{
    if (value.kind == YamlNode::Kind::Nothing)
        return {}; // "null" and "~", too
    if (value.kind != YamlNode::Kind::List) {
        const bool isWord = isSwitch && value.guess == YamlNode::Guess::Boolean;
        const QByteArray truth = isYamlTrue(value.text) ? "true" : "false";
        return QString::fromUtf8(isWord ? truth : value.text);
    }
    QStringList out;
    for (const YamlNode &item : value.items)
        out.append(QString::fromUtf8(item.text));
    return out.join(u',');
}

class EtcdFile {
public:
    explicit EtcdFile(QString path)
        : m_path(std::move(path))
    {
    }
    /// `section`: of kSections; empty: the document itself.
    Result<void> read(const YamlNode &map, const QString &section);
    QString placeOf(int line) const { return QStringLiteral("%1:%2").arg(m_path).arg(line); }
    QMap<QString, Given> given;

private:
    Result<void> take(const QString &flag, const YamlNode &value);
    tl::unexpected<Error> bad(const YamlNode &value, const QString &problem) const
    {
        return fail(code::badInput, placeOf(value.line) + QStringLiteral(": ") + problem);
    }

    QString m_path;
};

Result<void> EtcdFile::take(const QString &flag, const YamlNode &value)
{
    if (value.kind == YamlNode::Kind::Map)
        return bad(value, QStringLiteral("expected a value, not a section"));
    if (const QString text = textOf(value, findSetting(flag)->isSwitch); !text.isEmpty())
        given.insert(flag, {text, placeOf(value.line)});
    return {};
}

Result<void> EtcdFile::read(const YamlNode &map, const QString &section)
{
    if (map.kind != YamlNode::Kind::Map && map.kind != YamlNode::Kind::Nothing)
        return bad(map, QStringLiteral("expected lines of the form \"key: value\""));
    for (size_t i = 0; i < map.items.size(); ++i) {
        const YamlNode &value = map.items[i];
        const QString key = QString(map.keys[qsizetype(i)]).replace(u'_', u'-');
        const bool isSection = section.isEmpty() && kSections.contains(key);
        const bool isKnown =
            section.isEmpty() ? isEtcdsFlag(key) && !isOfSection(key) : kSectionKeys.contains(key);
        if (!isSection && !isKnown)
            return bad(value, QStringLiteral("unknown key \"%1\"").arg(key));
        const auto good =
            isSection ? read(value, key) : take(kSections.value(section) + key, value);
        if (!good)
            return good;
    }
    return {};
}

} // namespace

Result<QMap<QString, Given>> readEtcdFile(const QString &path)
{
    const auto bytes = readFileBytes(path, kMaxConfigFileBytes);
    if (!bytes)
        return fail(uncapitalized(bytes.error()));
    EtcdFile file(path);
    // The YAML parser decodes the file itself and, like etcd's, also reads UTF-16.
    const auto root = readYaml(*bytes);
    if (const auto text = decodeText(*bytes); !root && !text)
        return fail(text.error().during(QStringLiteral("cannot read %1").arg(path)));
    if (!root)
        return fail(
            code::badInput,
            file.placeOf(root.error().line) + QStringLiteral(": ") + root.error().text());
    if (const auto good = file.read(*root, {}); !good)
        return fail(good.error());
    return file.given;
}

} // namespace qd::node
