// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/listed_row.h"
#include "shared/base/result.h"

namespace qd::models {

/// Turns the server's Tables of pods into rows. Any thread may use it, one at a time.
class PodTableReader {
public:
    struct Page {
        std::vector<ListedRow> rows;
        QString next; ///< the continue token
        QString resourceVersion;
    };
    struct Event {
        ListedRow row;
        bool isDeleted = false;
        QString resourceVersion;
    };

    PodTableReader();
    ~PodTableReader();

    /// Fails with code::unsupported unless it is a Table with the usual columns.
    Result<Page> readPage(const QByteArray &body);
    Result<Event> readEvent(const QByteArray &line);
    /// Frees the memory that the largest page has needed.
    void shrink();
    /// The page's probable continue token, without parsing it; empty if it seems to have none.
    static QString guessNext(const QByteArray &body);

private:
    struct Parser;
    struct RowText;
    ListedRow rowOf(const RowText &text);
    std::shared_ptr<const SharedRow> sharedPart(const RowText &text);

    std::unique_ptr<Parser> m_parser;
    std::unordered_map<std::string, std::weak_ptr<const SharedRow>> m_shared; ///< by source text
    size_t m_sweepAt = 0; ///< the size of m_shared at which its unused entries are removed
    std::string m_buffer;
};

} // namespace qd::models
