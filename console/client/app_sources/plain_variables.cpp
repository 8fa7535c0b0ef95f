// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/plain_variables.h"

#include "shared/base/string_utils.h"
#include "shared/protocol/application/record.h"

#include <QRegularExpression>

namespace qd::definition {

QJsonObject withPlainVariables(QJsonObject object, const deploy::Application &application)
{
    if (!matchesWhole(deploy::nameOf(object), "Secret/.*-env") || !hasDefinition(application))
        return object;
    const auto defined = definitionIn({{.application = application}}).value_or(Definition());
    if (defined.source.kind != u"compose")
        return object;
    QString written = defined.source.text;
    for (const SourceFile &file : defined.source.compose.files) {
        if (defined.source.compose.paths.contains(file.path))
            written += u'\n' + QString::fromUtf8(QByteArray::fromBase64(file.content.toLatin1()));
    }
    for (const Override &each : defined.settings.overrides) {
        if (!each.isSecret)
            written += u'\n' + each.name + u'=' + each.value.value_or(QString());
    }
    // People also write passwords into Compose files, so anything that may be one stays masked.
    static const QRegularExpression secret(
        "(?i)pass|pw|psk|pin|secret|token|key|auth|cred|salt|seed|hash|private|sign|cookie|code|"
        "mnemonic|phrase|login|user|admin|"
        R"(licen|hook|[^\w .,=-]|=.*([\w-]{16}|[a-z]\d|\d[a-z]|\d{6}))");
    const kube::StringMap data = kube::stringMapAt(object, "data");
    for (const auto &[name, encoded] : data.asKeyValueRange()) {
        const QString value = QString::fromUtf8(QByteArray::fromBase64(encoded.toLatin1()));
        const QRegularExpression literal(
            R"(\b)" + QRegularExpression::escape(name) + R"(["']?[:=] *["']?)" +
            QRegularExpression::escape(value));
        if (!QString(name + u'=' + value).contains(secret) && written.contains(literal)) {
            kube::setEntry(object, "data", name, QJsonValue::Undefined);
            kube::setEntry(object, "variables", name, value);
        }
    }
    return object;
}

} // namespace qd::definition
