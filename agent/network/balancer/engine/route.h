// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QRegularExpression>
#include <functional>

namespace qd::balancer {

inline constexpr qsizetype kMaxRouteLength = 4096;

struct RoutedRequest {
    QString method;
    QString host; ///< as in the Host header
    QString path; ///< percent-encoded, without the query
    std::function<QString(const QByteArray &name)> header;
};

/// An expression of vulcand's route language, such as Host("a") && PathRegexp("/b/.*").
class Route {
public:
    static Result<Route> parse(const QString &expression);

    bool matches(const RoutedRequest &request) const;
    /// Of two matching routes, the one with the higher value wins.
    std::tuple<qsizetype, int, qsizetype> specificity() const;

private:
    enum class Subject { Host, Path, Method, Header };
    struct Condition {
        Subject subject = Subject::Path;
        QByteArray header;
        QRegularExpression pattern;
        int exactness = 0; ///< 0: regular expression; 1: has placeholders; 2: literal
        qsizetype length = 0;
    };
    static Result<Condition> condition(const QString &function, const QStringList &arguments);

    QList<Condition> m_conditions;
};

} // namespace qd::balancer
