// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/plain_values.h"

#include "shared/base/hidden_words.h"
#include "shared/base/string_utils.h"

#include <QRegularExpression>

namespace qd::deploy {
namespace {

QString decodedText(const QString &base64)
{
    return QString::fromUtf8(QByteArray::fromBase64(base64.toLatin1()));
}

/// The Compose files and the variables that were set as plain ones, but no env file.
QString writtenSettings(const QJsonObject &input)
{
    QString written = kube::stringAt(input, "compose");
    const QStringList paths = kube::stringsAt(input, "definition.source.compose.paths");
    for (const QJsonObject &file : kube::objectsAt(input, "definition.source.compose.files")) {
        if (paths.contains(kube::stringAt(file, "path")))
            written += u'\n' + decodedText(kube::stringAt(file, "content"));
    }
    for (const QJsonObject &each : kube::objectsAt(input, "definition.settings.overrides")) {
        if (!kube::boolAt(each, "isSecret"))
            written += u'\n' + kube::stringAt(each, "name") + u'=' + kube::stringAt(each, "value");
    }
    return written;
}

/// People also write passwords into Compose files.
bool mayBeCredential(const QString &name, QString value)
{
    static const QRegularExpression version(R"((?<!\S)[vV]\d{1,3}(?![^\s.,]))");
    static const QRegularExpression credential(
        "(?i)pass|pw|psk|pin|secret|token|key|auth|cred|salt|seed|hash|private|sign|cookie|code|"
        "mnemonic|phrase|login|user|admin|"
        R"(licen|hook|[^\w .,=-]|=.*([\w-]{16}|[a-z]\d|\d[a-z]|\d{6}))");
    return QString(name + u'=' + value.remove(version)).contains(credential);
}

} // namespace

kube::StringMap plainValuesOf(const QJsonObject &secret, const Application &application)
{
    if (!matchesWhole(nameOf(secret), "Secret/.*-(env|words)") ||
        kube::stringAt(application.input, "definition.source.kind") != u"compose")
        return {};

    const QString written = writtenSettings(application.input);
    const kube::StringMap data = kube::stringMapAt(secret, "data");
    kube::StringMap plain;
    for (const auto &[name, encoded] : data.asKeyValueRange()) {
        const QString value = decodedText(encoded);
        const QRegularExpression literal(
            R"(\b)" + QRegularExpression::escape(name) + R"(["']?[:=] *["']?)" +
            QRegularExpression::escape(value));
        // An operator must see how a command changes, and a log without its words is unreadable.
        const bool isWord = name.startsWith(kHiddenWordPrefix);
        if (isWord ? written.contains(value)
                   : !mayBeCredential(name, value) && written.contains(literal))
            plain.insert(name, value);
    }
    return plain;
}

} // namespace qd::deploy
