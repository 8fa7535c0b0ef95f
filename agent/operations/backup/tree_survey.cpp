// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/tree_survey.h"

#include "agent/operations/backup/tree_walk.h"

#include <QCryptographicHash>

namespace qd::backup {

Result<Survey> surveyTrees(const QStringList &roots, const CancelFlag &cancelled)
{
    Survey survey;
    QCryptographicHash hash(QCryptographicHash::Sha256);
    const auto visit = [&](const TreeEntry &entry) -> Result<void> {
        if (cancelled)
            return fail(code::cancelled, "Cancelled");
        const struct stat &status = entry.status;
        const qint64 facts[] = {qint64(status.st_ino), status.st_size, changeTimeNs(status)};
        hash.addData(entry.path);
        hash.addData(QByteArrayView(reinterpret_cast<const char *>(facts), sizeof facts));
        survey.idleNs = std::min(survey.idleNs, std::abs(fileClockNs() - changeTimeNs(status)));
        if (!S_ISREG(status.st_mode))
            return {};
        survey.allocatedBytes +=
            status.st_blocks * S_BLKSIZE / std::max<qint64>(status.st_nlink, 1);
        if (survey.idleNs > kTimestampSlackNs) {
            QD_TRY_ASSIGN(file, entry.open(O_RDONLY));
            if (!trackWrites(file->get()))
                survey.idleNs = 0;
        }
        return {};
    };
    for (const QString &root : roots)
        QD_TRY(walkTree(root, visit));
    survey.fingerprint = hash.result();
    return survey;
}

} // namespace qd::backup
