using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>A validated <see cref="RenderReport"/> request with its defaults applied.</summary>
internal sealed class ReportRequest
{
    private readonly RenderReport _request;
    private readonly ReportPeriod _period;
    private readonly bool _decimalComma;

    /// <param name="receiverConfig">The entry of the receiver, whose report settings provide the defaults.</param>
    /// <exception cref="UsageError">An option is invalid.</exception>
    public ReportRequest(RenderReport request, HoconObject? receiverConfig, TimeProvider time)
    {
        if (request.HasCsvTable && !ReportCsvWriter.TableNames.Contains(request.CsvTable))
        {
            throw new UsageError(
                $"invalid value \"{request.CsvTable}\" for --csv; expected one of {string.Join(", ", ReportCsvWriter.TableNames)}");
        }

        var fields = new ConfigBlock(receiverConfig ?? HoconObject.Empty, $"receivers.{request.Receiver}");
        var defaults = fields.Contains("report") || fields.Contains("zone")
            ? RuleSetReader.ReadReport(fields)
            : new ReportSchedule(ReportPeriodKind.Month, time.LocalTimeZone, UseDecimalComma: false);
        _request = request;
        _period = ResolvePeriod(request, defaults, time);
        _decimalComma = request.HasDecimalComma ? request.DecimalComma : defaults.UseDecimalComma;
    }

    public ReportQuery Query => new() { Period = _period.Id, Zone = _period.Zone.Id };

    /// <exception cref="UserError">The receiver cannot deliver reports.</exception>
    public static void ValidateReceiver(Receiver? receiver)
    {
        if (receiver is { Channel: not Notifications.Channels.EmailChannel })
        {
            throw new UserError($"cannot send a report to {receiver.Name}: only email receivers support reports");
        }
    }

    public ReportOutput Render(ReportResponse report) => new()
    {
        Html = _request.Html ? ReportRenderer.RenderHtml(report, _period.Zone) : "",
        Json = _request.Json ? Json.Serialize(ReportDtoFactory.Create(report, _period.Zone)) : "",
        Text = _request.HasCsvTable ? new ReportCsvWriter(report, _period.Zone, _decimalComma).WriteWithBom(_request.CsvTable)
            : _request.Html || _request.Json || _request.HasReceiver ? ""
            : new ReportTextWriter(report, _period, int.MaxValue, _request.Width > 0 ? _request.Width : null).Write(),
    };

    public Notification CreateEmail(ReportResponse report, DateTimeOffset now)
    {
        var rendered = ReportRenderer.RenderEmail(report, _period.Zone, _decimalComma);
        var key = $"report-{_period.Id}-{now.ToUnixTimeMilliseconds():x}/{_request.Receiver}";
        return new Notification(key, _request.Receiver, NotificationKind.Report, Severity.Info, rendered.Subject, [], now)
        {
            Report = rendered,
        };
    }

    private static ReportPeriod ResolvePeriod(RenderReport request, ReportSchedule defaults, TimeProvider time)
    {
        var kind = !request.HasWeekly ? defaults.PeriodKind : request.Weekly ? ReportPeriodKind.Week : ReportPeriodKind.Month;
        var zone = defaults.Zone;
        if (request.Zone.Length > 0 && !ReportPeriod.TryFindTimeZone(request.Zone, time.LocalTimeZone, out zone))
        {
            throw new UsageError($"invalid value \"{request.Zone}\" for --zone; expected a time zone such as Europe/Berlin");
        }

        if (!request.HasPeriod)
        {
            return ReportPeriod.FromTimestamp(kind, zone, time.GetUtcNow().ToUnixTimeMilliseconds()).Previous;
        }

        if (ReportPeriod.TryParse(request.Period, zone, out var period) && period.Kind == kind)
        {
            return period;
        }

        throw new UsageError(kind == ReportPeriodKind.Week
            ? $"invalid value \"{request.Period}\" for --week; expected a week such as 2026-W47"
            : $"invalid value \"{request.Period}\" for --month; expected a month such as 2026-11");
    }
}
