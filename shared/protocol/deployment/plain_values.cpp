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

bool namesCredential(const QString &text)
{
    static const QRegularExpression names(
        "(?i)pass|pw|psk|pin|secret|token|key|auth|cred|salt|seed|hash|private|sign|cookie|code|"
        "mnemonic|phrase|login|user|admin|licen|hook");
    return text.contains(names);
}

/// People also write passwords into Compose files.
bool mayBeCredential(const QString &name, QString value)
{
    static const QRegularExpression version(R"((?<!\S)[vV]\d{1,3}(?![^\s.,]))");
    static const QRegularExpression unusual(
        R"((?i)[^\w .,=-]|=.*([\w-]{16}|[a-z]\d|\d[a-z]|\d{6}))");
    const QString setting = name + u'=' + value.remove(version);
    return namesCredential(setting) || setting.contains(unusual);
}

/// A word is judged like a variable whose name is the previous word. Long options and paths stay
/// visible: an operator must see how a command changes, and a log without them is unreadable.
bool mayBeCredentialWord(const QString &previous, QString word)
{
    // A letter does not tell what its option takes, as in `redis-cli -a WORD` and `mysql -pWORD`.
    // A shell's -c is the exception. One word can be a whole script.
    static const QRegularExpression shortOption(R"((^|\s)-([abd-zA-Z]\s+[^\s-]|p\S))");
    if (matchesWhole(word, "--[a-z-]+"))
        return false;
    const bool followsLetter = matchesWhole(previous, "-[abd-zA-Z]");
    if (namesCredential(previous) || followsLetter || word.contains(shortOption))
        return true;
    if (word.startsWith(u'/') || word.startsWith(u"./"))
        word.replace(u'/', u' ');
    return mayBeCredential({}, word);
}

/// The variables of a Secret's words are numbered in the order of the commands.
QString wordBefore(const QString &name, const kube::StringMap &data)
{
    const int number = name.mid(QLatin1String(kHiddenWordPrefix).size()).toInt();
    return decodedText(data.value(kHiddenWordPrefix + QString::number(number - 1)));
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
        const bool isWord = name.startsWith(kHiddenWordPrefix);
        if (isWord ? !mayBeCredentialWord(wordBefore(name, data), value) && written.contains(value)
                   : !mayBeCredential(name, value) && written.contains(literal))
            plain.insert(name, value);
    }
    return plain;
}

} // namespace qd::deploy
