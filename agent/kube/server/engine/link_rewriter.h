// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace qd::kube::server {

/// Puts a prefix before the absolute paths in the links of an HTML page, as it passes through.
class LinkRewriter {
public:
    /// A longer tag is passed on unchanged.
    static constexpr qsizetype kMaxTagBytes = 8192;

    explicit LinkRewriter(const QByteArray &prefix);

    /// Accepts any split of the page.
    QByteArray feed(QByteArrayView bytes);
    /// What has been held back at its end.
    QByteArray finish() { return std::exchange(m_tag, {}); }

private:
    QByteArray rewritten(const QByteArray &tag);

    QByteArray m_prefix;
    QByteArray m_tag; ///< incomplete
    bool m_isInScript = false;
};

} // namespace qd::kube::server
