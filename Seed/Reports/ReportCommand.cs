using System.CommandLine;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Reports;

/// <summary><c>Seed report --month 2026-11</c>: prints a report, writes it to a file, or sends it to a receiver.</summary>
internal static class ReportCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public static void AddTo(ProgramCommand root)
    {
        var verb = root.Verb("report", "Availability, outages, alerts, disks and traffic of a month or week; needs the running seed");
        var month = new Option<string?>("--month") { HelpName = "MONTH", Description = "Such as 2026-11 [default: the last one]" };
        var week = new Option<string?>("--week") { HelpName = "WEEK", Description = "Such as 2026-W47", Arity = ArgumentArity.ZeroOrOne };
        var zone = new Option<string>("--zone")
        {
            HelpName = "ZONE",
            Description = "Time zone of its days, such as Europe/Berlin [default: the receiver's, else the seed's]",
            DefaultValueFactory = _ => "",
        };
        var html = new Option<string?>("--html") { HelpName = "FILE", Description = "Write a page to this file" };
        var csv = new Option<string?>("--csv")
        {
            HelpName = "TABLE",
            Description = "Print a table for spreadsheets: nodes (the default), outages or disks",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var comma = new Option<bool>("--decimal-comma") { Description = "Numbers such as 99,95 in it, and semicolons between the cells" };
        var to = new Option<string?>("--to") { HelpName = "RECEIVER", Description = "Send it to this receiver of type email" };
        verb.Add(month, week, zone, html, csv, comma, to);
        verb.OnRun(run =>
        {
            var arguments = run.Arguments;
            var isWeek = arguments.GetResult(week) is not null;
            var isCsv = arguments.GetResult(csv) is not null;
            if (isWeek && arguments.GetValue(month) is not null)
            {
                throw new UsageError("--month and --week exclude each other");
            }

            var table = isCsv ? arguments.GetValue(csv) ?? ReportSheets.Nodes : null;
            if (table is not null && !ReportSheets.Names.Contains(table))
            {
                throw new UsageError($"--csv is \"{table}\"; it must be one of {string.Join(", ", ReportSheets.Names)}");
            }

            var plan = PlanOf(run, arguments.GetValue(to));
            var length = isWeek ? ReportLength.Week : arguments.GetValue(month) is null ? plan.Length : ReportLength.Month;
            var decimalComma = arguments.GetResult(comma) is { Implicit: false } ? arguments.GetValue(comma) : plan.DecimalComma;
            return RunAsync(
                run,
                PeriodOf(run, length, arguments.GetValue(isWeek ? week : month), arguments.GetValue(zone)!, plan.Zone),
                new Wishes(arguments.GetValue(html), table, decimalComma, arguments.GetValue(to)));
        });
    }

    /// <summary>The defaults of the options: those of the receiver's scheduled reports, if it has any settings for them.</summary>
    private static ReportSchedule PlanOf(ProgramRun run, string? receiver)
    {
        var fields = receiver is not null && File.Exists(run.RulesFile())
            && HoconFile.Read(run.RulesFile(), run.Context.Environment.GetValueOrDefault).Find(["receivers", receiver]) is HoconObject block
            ? new ConfigBlock(block, $"receivers.{receiver}")
            : null;
        return fields is not null && (fields.Has("report") || fields.Has("zone"))
            ? RuleSetReader.ReadReport(fields)
            : new ReportSchedule(ReportLength.Month, run.Context.Time.LocalTimeZone, DecimalComma: false);
    }

    private static ReportPeriod PeriodOf(ProgramRun run, ReportLength length, string? text, string zoneName, TimeZoneInfo defaultZone)
    {
        var time = run.Context.Time;
        var zone = defaultZone;
        if (zoneName.Length > 0 && !ReportPeriod.TryZone(zoneName, time.LocalTimeZone, out zone))
        {
            throw new UsageError($"--zone is \"{zoneName}\"; it must be a time zone such as Europe/Berlin");
        }

        return text is null ? ReportPeriod.At(length, zone, time.GetUtcNow().ToUnixTimeMilliseconds()).Before
            : ReportPeriod.TryParse(text, zone, out var period) && period.Length == length ? period
            : throw new UsageError(length == ReportLength.Week
                ? $"--week is \"{text}\"; it must be a week such as 2026-W47"
                : $"--month is \"{text}\"; it must be a month such as 2026-11");
    }

    private static async Task<int> RunAsync(ProgramRun run, ReportPeriod period, Wishes wishes)
    {
        var needs = new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault).With(run.Settings);
        var receiver = wishes.To is { } name ? NotifyCommand.Find(run, name, needs) : null;
        if (receiver is { Channel: not Alerts.Notify.Channels.EmailChannel })
        {
            throw new UserError($"{wishes.To} is no receiver of type email: others take no reports");
        }

        ReportAnswer report;
        await using (var link = run.OpenLink())
        {
            var query = new ReportQuery { Period = period.Id, Zone = period.Zone.Id };
            report = await link.AskAsync<ReportAnswer>(query, Patience).ConfigureAwait(false);
        }

        if (wishes.Html is { } file)
        {
            await WriteAsync(file, ReportMail.Page(report, period.Zone)).ConfigureAwait(false);
            await run.PrintAsync($"Written to {Path.GetFullPath(file)}").ConfigureAwait(false);
        }

        if (receiver is not null)
        {
            await SendAsync(run, receiver, needs, report, period, wishes.DecimalComma).ConfigureAwait(false);
        }

        if (wishes.Csv is { } table)
        {
            var sheets = new ReportSheets(report, period.Zone, wishes.DecimalComma);
            await run.Context.Out.WriteAsync(sheets.WriteFile(table)).ConfigureAwait(false);
        }
        else if (wishes is { Html: null, To: null })
        {
            await run.Context.Out.WriteAsync(new ReportText(report, period, int.MaxValue).Write()).ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    private static async Task WriteAsync(string file, string page)
    {
        try
        {
            await File.WriteAllTextAsync(file, page).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't write {file}: {e.Message}", e);
        }
    }

    private static async Task SendAsync(
        ProgramRun run, Receiver receiver, ChannelDependencies needs, ReportAnswer report, ReportPeriod period, bool decimalComma)
    {
        var now = run.Context.Time.GetUtcNow();
        var written = ReportMail.Write(report, period.Zone, decimalComma);
        var key = $"report-{period.Id}-{now.ToUnixTimeMilliseconds():x}/{receiver.Name}";
        var mail = new Notification(key, receiver.Name, NotificationKind.Report, Severity.Info, written.Subject, [], now)
        {
            Report = written,
        };
        await NotifyCommand.SendAsync(run, receiver, needs, mail).ConfigureAwait(false);
    }

    private sealed record Wishes(string? Html, string? Csv, bool DecimalComma, string? To);
}
