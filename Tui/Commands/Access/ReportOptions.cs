using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The options of <c>report</c>, which prints a report, writes it to a file, or sends it to a receiver.</summary>
internal sealed class ReportOptions
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private const int UnlimitedWidth = short.MaxValue;

    private readonly Option<string> _month =
        new("--month") { HelpName = "MONTH", Description = "Month to report on, for example 2026-11 [default: previous month]" };

    private readonly Option<string> _week =
        new("--week") { HelpName = "WEEK", Description = "Week to report on, for example 2026-W47", Arity = ArgumentArity.ZeroOrOne };

    private readonly Option<string> _zone = new("--zone")
    {
        HelpName = "ZONE",
        Description = "Time zone, for example Europe/Berlin [default: the receiver's time zone, or the seed's]",
    };

    private readonly Option<string> _html = new("--html") { HelpName = "FILE", Description = "Write an HTML report to this file" };

    private readonly Option<string> _csv = new("--csv")
    {
        HelpName = "TABLE",
        Description = "Print a CSV table: nodes (default), outages or disks",
        Arity = ArgumentArity.ZeroOrOne,
        CompletionSources = { "nodes", "outages", "disks" },
    };

    private readonly Option<bool> _decimalComma =
        new("--decimal-comma") { Description = "Use a decimal comma and semicolon separators in CSV output" };

    private readonly Option<string> _to = new("--to") { HelpName = "RECEIVER", Description = "Send the report to this email receiver" };

    private readonly Option<bool> _json = new("--json") { Description = "Print the report as a JSON object" };

    private ReportOptions(ProgramCommand command) => command.Add(_month, _week, _zone, _html, _csv, _json, _decimalComma, _to);

    public static void ConfigureCommand(ProgramCommand command)
    {
        var options = new ReportOptions(command);
        command.SetHandler(async run =>
        {
            var output = await AccessCommands.AskAsync<ReportOutput>(run, options.CreateRequest(run), Timeout).ConfigureAwait(false);
            await options.WriteHtmlAsync(run, output).ConfigureAwait(false);
            if (output.DeliveredTo.Length > 0)
            {
                run.Context.WriteRemark($"Report sent: {output.DeliveredTo}");
            }

            await options.PrintAsync(run, output).ConfigureAwait(false);
            return ExitCodes.Success;
        });
    }

    private RenderReport CreateRequest(CommandInvocation run)
    {
        var arguments = run.Arguments;
        var isWeek = arguments.GetResult(_week) is not null;
        var isMonth = arguments.GetValue(_month) is not null;
        if (isWeek && isMonth)
        {
            throw new UsageError("--month and --week cannot be used together");
        }

        if (arguments.GetValue(_json) && (arguments.GetResult(_csv) is not null || arguments.GetValue(_html) is not null))
        {
            throw new UsageError("--json cannot be used with --csv or --html");
        }

        var request = new RenderReport
        {
            Zone = arguments.GetValue(_zone) ?? "",
            Html = arguments.GetValue(_html) is not null,
            Json = arguments.GetValue(_json),
            Width = run.Output.IsTerminal ? run.Output.Width ?? UnlimitedWidth : 0,
            User = AccessCommands.GetUserName(run),
        };
        if (isWeek || isMonth)
        {
            request.Weekly = isWeek;
        }

        if (arguments.GetValue(isWeek ? _week : _month) is { } period)
        {
            request.Period = period;
        }

        if (arguments.GetResult(_csv) is not null)
        {
            request.CsvTable = arguments.GetValue(_csv) ?? "nodes";
        }

        if (arguments.GetResult(_decimalComma) is { Implicit: false })
        {
            request.DecimalComma = arguments.GetValue(_decimalComma);
        }

        if (arguments.GetValue(_to) is { } receiver)
        {
            request.Receiver = receiver;
        }

        return request;
    }

    private Task PrintAsync(CommandInvocation run, ReportOutput output)
    {
        if (!run.Arguments.GetValue(_json))
        {
            return run.Context.Out.WriteAsync(output.Text);
        }

        return output.Json.Length > 0
            ? run.Context.Out.WriteLineAsync(output.Json)
            : throw new UserError("the seed does not support --json; upgrade the seed, or use --csv");
    }

    private async Task WriteHtmlAsync(CommandInvocation run, ReportOutput output)
    {
        if (run.Arguments.GetValue(_html) is not { } file)
        {
            return;
        }

        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
            File.WriteAllText(file, output.Html);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot write {file}: {e.Message}", e);
        }

        await run.PrintAsync($"Report written to {Path.GetFullPath(file)}").ConfigureAwait(false);
    }
}
