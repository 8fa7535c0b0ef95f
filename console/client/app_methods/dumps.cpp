// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/database_shell.h"
#include "shared/os/replace_file.h"

namespace qd::applications {

Response dump(Target *target, DumpRequest request)
{
    QD_CO_TRY(require(!request.file.isEmpty() || target->output, "Name the file of the dump"));
    QD_CO_TRY_ASSIGN(shell, co_await openDatabase(target));
    std::optional<FileReplacement> file;
    if (!request.file.isEmpty()) {
        auto begun = FileReplacement::begin(request.file, 0600);
        QD_CO_TRY(begun);
        file.emplace(std::move(*begun));
    }

    qint64 bytes = 0;
    files::RemoteCommand command{QStringList("dump")};
    command.output = [&](const QByteArray &piece) {
        bytes += piece.size();
        return file ? file->write(piece) : target->output(piece);
    };
    QD_CO_TRY(co_await shell->run(command));
    if (file)
        QD_CO_TRY(file->commit());
    co_return QJsonObject{
        {"message", QObject::tr("Dumped %1 to %2").arg(shell->service(), request.file)},
        {"bytes", bytes}};
}

} // namespace qd::applications
