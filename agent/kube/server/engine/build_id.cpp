// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/build_id.h"

#include <array>
#include <link.h>
#include <span>

namespace qd::kube::server {

QString programBuildId()
{
    const auto visit = [](dl_phdr_info *program, size_t, void *id) {
        constexpr quint32 kHashBytes = 20;
        constexpr std::array<quint32, 3> head{4, kHashBytes, NT_GNU_BUILD_ID};
        const QByteArray start =
            QByteArray(reinterpret_cast<const char *>(head.data()), sizeof head).append("GNU", 4);
        for (const auto &segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
            if (segment.p_type != PT_NOTE)
                continue;
            const QByteArray notes(
                reinterpret_cast<const char *>(program->dlpi_addr + segment.p_vaddr),
                qsizetype(segment.p_memsz));
            if (const qsizetype at = notes.indexOf(start); at >= 0)
                *static_cast<QByteArray *>(id) = notes.mid(at + start.size(), kHashBytes);
        }
        return 1; // the libraries follow
    };
    QByteArray id;
    dl_iterate_phdr(visit, &id);
    return QString::fromLatin1(id.toHex());
}

} // namespace qd::kube::server
