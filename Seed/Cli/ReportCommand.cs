using System.CommandLine;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Cli;

/// <summary>Implements <c>Seed report</c>, which prints a report, writes it to a file, or sends it to a receiver.</summary>
internal static class ReportCommand
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromMinutes(5);

    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand(
            "report", "Generate a monthly or weekly report of availability, outages, alerts, disks and traffic (requires a running seed)");
        var month = new Option<string?>(
            "--month")
        { HelpName = "MONTH", Description = "Month to report on, for example 2026-11 [default: previous month]" };
        var week = new Option<string?>(
            "--week")
        { HelpName = "WEEK", Description = "Week to report on, for example 2026-W47", Arity = ArgumentArity.ZeroOrOne };
        var zone = new Option<string>("--zone")
        {
            HelpName = "ZONE",
            Description = "Time zone, for example Europe/Berlin [default: the receiver's time zone, or the seed's]",
            DefaultValueFactory = _ => "",
        };
        var html = new Option<string?>("--html") { HelpName = "FILE", Description = "Write an HTML report to this file" };
        var csv = new Option<string?>("--csv")
        {
            HelpName = "TABLE",
            Description = "Print a CSV table: nodes (default), outages or disks",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var decimalCommaOption = new Option<bool>(
            "--decimal-comma")
        { Description = "Use a decimal comma and semicolon separators in CSV output" };
        var to = new Option<string?>("--to") { HelpName = "RECEIVER", Description = "Send the report to this email receiver" };
        command.Add(month, week, zone, html, csv, decimalCommaOption, to);
        command.SetHandler(run =>
        {
            var arguments = run.Arguments;
            var isWeek = arguments.GetResult(week) is not null;
            var isCsv = arguments.GetResult(csv) is not null;
            if (isWeek && arguments.GetValue(month) is not null)
            {
                throw new UsageError("--month and --week cannot be used together");
            }

            var table = isCsv ? arguments.GetValue(csv) ?? ReportCsvWriter.NodesTableName : null;
            if (table is not null && !ReportCsvWriter.TableNames.Contains(table))
            {
                throw new UsageError(
                    $"invalid value \"{table}\" for --csv; expected one of {string.Join(", ", ReportCsvWriter.TableNames)}");
            }

            var schedule = GetDefaultSchedule(run, arguments.GetValue(to));
            var length = isWeek ? ReportPeriodKind.Week : arguments.GetValue(month) is null ? schedule.PeriodKind : ReportPeriodKind.Month;
            var decimalComma = arguments.GetResult(decimalCommaOption) is { Implicit: false }
                ? arguments.GetValue(decimalCommaOption)
                : schedule.UseDecimalComma;
            return RunAsync(
                run,
                ResolvePeriod(run, length, arguments.GetValue(isWeek ? week : month), arguments.GetValue(zone)!, schedule.Zone),
                new OutputOptions(arguments.GetValue(html), table, decimalComma, arguments.GetValue(to)));
        });
    }

    /// <summary>Returns the option defaults, which come from the receiver's scheduled report settings if it has any.</summary>
    private static ReportSchedule GetDefaultSchedule(CommandInvocation run, string? receiver)
    {
        var fields = receiver is not null && File.Exists(run.GetRulesFilePath())
            && HoconFile.Read(run.GetRulesFilePath(), run.Context.Environment.GetValueOrDefault)
                .Find(["receivers", receiver]) is HoconObject block
            ? new ConfigBlock(block, $"receivers.{receiver}")
            : null;
        return fields is not null && (fields.Contains("report") || fields.Contains("zone"))
            ? RuleSetReader.ReadReport(fields)
            : new ReportSchedule(ReportPeriodKind.Month, run.Context.Time.LocalTimeZone, UseDecimalComma: false);
    }

    private static ReportPeriod ResolvePeriod(
        CommandInvocation run, ReportPeriodKind length, string? text, string zoneName, TimeZoneInfo defaultZone)
    {
        var time = run.Context.Time;
        var zone = defaultZone;
        if (zoneName.Length > 0 && !ReportPeriod.TryFindTimeZone(zoneName, time.LocalTimeZone, out zone))
        {
            throw new UsageError($"invalid value \"{zoneName}\" for --zone; expected a time zone such as Europe/Berlin");
        }

        return text is null ? ReportPeriod.FromTimestamp(length, zone, time.GetUtcNow().ToUnixTimeMilliseconds()).Previous
            : ReportPeriod.TryParse(text, zone, out var period) && period.Kind == length ? period
            : throw new UsageError(length == ReportPeriodKind.Week
                ? $"invalid value \"{text}\" for --week; expected a week such as 2026-W47"
                : $"invalid value \"{text}\" for --month; expected a month such as 2026-11");
    }

    private static async Task<int> RunAsync(CommandInvocation run, ReportPeriod period, OutputOptions options)
    {
        var dependencies = new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault).WithSettings(run.Settings);
        var receiver = options.ReceiverName is { } name ? NotifyCommand.GetReceiver(run, name, dependencies) : null;
        if (receiver is { Channel: not Notifications.Channels.EmailChannel })
        {
            throw new UserError($"cannot send a report to {options.ReceiverName}: only email receivers support reports");
        }

        ReportAnswer report;
        await using (var link = run.OpenLink())
        {
            var query = new ReportQuery { Period = period.Id, Zone = period.Zone.Id };
            report = await link.AskAsync<ReportAnswer>(query, ReportTimeout).ConfigureAwait(false);
        }

        if (options.HtmlPath is { } file)
        {
            await WriteAsync(file, ReportRenderer.RenderHtml(report, period.Zone)).ConfigureAwait(false);
            await run.PrintAsync($"Report written to {Path.GetFullPath(file)}").ConfigureAwait(false);
        }

        if (receiver is not null)
        {
            await SendAsync(run, receiver, dependencies, report, period, options.DecimalComma).ConfigureAwait(false);
        }

        if (options.CsvTable is { } table)
        {
            var sheets = new ReportCsvWriter(report, period.Zone, options.DecimalComma);
            await run.Context.Out.WriteAsync(sheets.WriteWithBom(table)).ConfigureAwait(false);
        }
        else if (options is { HtmlPath: null, ReceiverName: null })
        {
            await run.Context.Out.WriteAsync(new ReportTextWriter(report, period, int.MaxValue).Write()).ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task WriteAsync(string file, string html)
    {
        try
        {
            await File.WriteAllTextAsync(file, html).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot write {file}: {e.Message}", e);
        }
    }

    private static async Task SendAsync(
        CommandInvocation run,
        Receiver receiver,
        ChannelDependencies dependencies,
        ReportAnswer report,
        ReportPeriod period,
        bool decimalComma)
    {
        var now = run.Context.Time.GetUtcNow();
        var rendered = ReportRenderer.RenderEmail(report, period.Zone, decimalComma);
        var key = $"report-{period.Id}-{now.ToUnixTimeMilliseconds():x}/{receiver.Name}";
        var mail = new Notification(key, receiver.Name, NotificationKind.Report, Severity.Info, rendered.Subject, [], now)
        {
            Report = rendered,
        };
        await NotifyCommand.SendAsync(run, receiver, dependencies, mail).ConfigureAwait(false);
    }

    private sealed record OutputOptions(string? HtmlPath, string? CsvTable, bool DecimalComma, string? ReceiverName);
}
