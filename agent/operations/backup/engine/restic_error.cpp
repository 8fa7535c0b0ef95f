// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/restic_error.h"

#include "shared/formats/kube/json.h"

#include <QRegularExpression>

namespace qd::backup {
namespace {

constexpr qsizetype kMaxQuotedLength = 400;

QStringList messageLines(const QByteArray &errors)
{
    QStringList lines;
    for (const QByteArray &line : errors.split('\n')) {
        const QJsonObject json = kube::parseJsonObject(line).value_or(QJsonObject());
        const QString message =
            kube::stringAt(json, "message") + kube::stringAt(json, "error.message");
        lines += (message.isEmpty() ? QString::fromUtf8(line) : message)
                     .split(u'\n', Qt::SkipEmptyParts);
    }
    return lines;
}

} // namespace

Error resticError(const QByteArray &errors)
{
    struct Cause {
        const char *pattern;
        QString code;
        const char *summary;
    };
    const Cause causes[] = {
        {"wrong password", code::denied, "wrong password"},
        // Version 3 of SFTP has no status for a full disk or quota, so a write only "fails".
        {"no space left|quota exceeded|exceeded.{0,20}quota|minimum free|insufficient storage|"
         "(Write|Close): sftp: .*SSH_FX_FAILURE",
         code::noSpace, "out of space"},
        {"host key verification|permission denied|access denied|access key|signature we calc|x509:",
         code::denied, "access refused"},
        {"dial tcp|ssh: |connection (refused|reset|lost|closed)|i/o timeout|start the sftp session",
         code::nodeUnreachable, "the target is unreachable"},
        {"already locked", code::conflict, kRepositoryInUse},
        {"open config file.*(no such file|not exist)|(repository|bucket) does not exist",
         code::notFound, "no repository"},
        {"ciphertext verification|invalid data|not found in (repository|index)|no matching ID|"
         "hash does not match|wrong data|unexpected EOF|too short|<(data|index)/.*(no such "
         "file|not exist|EOF)",
         code::corrupt, "the backup is damaged"},
        {"returned error, retrying", code::io, "the target keeps failing"},
        {"^Fatal", code::io, "failed"},
        {"", code::io, "failed"}};
    const QStringList lines = messageLines(errors);
    for (const Cause &cause : causes) {
        const QStringList found = lines.filter(
            QRegularExpression(cause.pattern, QRegularExpression::CaseInsensitiveOption));
        if (!found.isEmpty())
            return {
                cause.code,
                cause.summary +
                    (" (restic: " + found.first().simplified().left(kMaxQuotedLength) + u')')};
    }
    return {code::io, "restic ended without a message"};
}

} // namespace qd::backup
