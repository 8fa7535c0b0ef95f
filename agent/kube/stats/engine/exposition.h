// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QLocale>
#include <QMap>
#include <map>

namespace qd {

/// A page in Prometheus' text format 0.0.4. Of values with the same name and labels, the last
/// counts.
class Exposition {
public:
    using Labels = QMap<QString, QString>;
    static constexpr const char *kContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// A name that ends in "_total" is a counter, any other a gauge.
    void add(const QByteArray &name, const char *help, double value, const Labels &labels = {})
    {
        seriesOf(name, help, name.endsWith("_total") ? "counter" : "gauge", labels) =
            line(name, labels, value);
    }

    /// `buckets` has the count of each upper bound, without those of the lower bounds.
    void addHistogram(
        const QByteArray &name, const char *help, const std::map<double, quint64> &buckets,
        double sum, const Labels &labels)
    {
        QByteArray lines;
        Labels bounded = labels;
        double count = 0;
        for (const auto &[bound, own] : buckets) {
            count += double(own);
            bounded.insert("le", qIsInf(bound) ? QStringLiteral("+Inf") : QString::number(bound));
            lines += line(name + "_bucket", bounded, count);
        }
        seriesOf(name, help, "histogram", labels) =
            lines + line(name + "_sum", labels, sum) + line(name + "_count", labels, count);
    }

    QByteArray text() const
    {
        QByteArray all;
        for (const auto &[name, family] : m_families) {
            all += family.head;
            for (const auto &[labels, lines] : family.series)
                all += lines;
        }
        return all;
    }

private:
    struct Family {
        QByteArray head;
        std::map<QByteArray, QByteArray> series;
    };

    static QByteArray escaped(QByteArray text)
    {
        return text.replace('\\', "\\\\").replace('\n', "\\n");
    }

    static QByteArray joined(const Labels &labels)
    {
        QByteArrayList pairs;
        for (const auto &[name, value] : labels.asKeyValueRange())
            pairs.append(
                name.toLatin1() + "=\"" + escaped(value.toUtf8()).replace('"', "\\\"") + '"');
        return pairs.join(',');
    }

    static QByteArray line(const QByteArray &name, const Labels &labels, double value)
    {
        return (labels.isEmpty() ? name : QByteArray(name + '{' + joined(labels) + '}')) + ' ' +
               QByteArray::number(value, 'g', QLocale::FloatingPointShortest) + '\n';
    }

    QByteArray &
    seriesOf(const QByteArray &name, const char *help, const char *type, const Labels &labels)
    {
        Family &family = m_families[name];
        if (family.head.isEmpty())
            family.head =
                "# HELP " + name + ' ' + escaped(help) + "\n# TYPE " + name + ' ' + type + '\n';
        return family.series[joined(labels)];
    }

    std::map<QByteArray, Family> m_families;
};

} // namespace qd
