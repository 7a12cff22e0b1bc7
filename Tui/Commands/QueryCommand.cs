using System.Buffers;
using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class QueryCommand
{
    /// <summary>The default step yields at most this many points per series.</summary>
    private const int DefaultPointCount = 250;

    private static readonly int[] DefaultStepSeconds = [1, 2, 5, 15, 30, 60, 120, 300, 600, 900, 1800];

    public static void AddTo(ProgramCommand root)
    {
        var command = root.GetOrAddGroup("query");
        var expression = new Argument<string>("EXPR") { Description = "PromQL expression, such as 'avg by (node) (node_load1)'" };
        var at = new Option<string>("--at") { HelpName = "TIME", Description = "Time of an instant query [default: now]" };
        var step = new Option<string>("--step") { HelpName = "DURATION", Description = "Interval between the points of a time range" };
        var json = new Option<bool>("--json") { Description = "Output the response of the Prometheus HTTP API" };
        var csv = new Option<bool>("--csv") { Description = "Output CSV with one row per point" };
        var range = new TimeRangeOptions("Draw a chart of this period, such as 1h");
        command.Add([expression, at, .. range.All, step, json, csv]);
        command.Command.TreatUnmatchedTokensAsErrors = false;
        command.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            if (arguments.UnmatchedTokens is [var token, ..])
            {
                var options = command.Command.Options.Select(option => option.Name);
                throw new UsageError(token is ['-', _, ..]
                    ? $"unknown option {token}{SpellingSuggester.FormatHint(token.Split('=')[0], options)}"
                    : $"unexpected argument \"{token}\"; enclose the expression in quotes, as in 'sum by (node) (up)'");
            }

            if (arguments.GetValue(json) && arguments.GetValue(csv))
            {
                throw new UsageError("--json cannot be used with --csv");
            }

            var request = CreateRequest(run, range, arguments.GetValue(at), arguments.GetValue(step));
            request.Expression = arguments.GetRequiredValue(expression);
            await using var link = SeedLink.Open(run);
            var result = await SendAsync(request).ConfigureAwait(false);
            if (result.Error is { } error)
            {
                WriteError(run.Context, request.Expression, error);
                return error.Type == PromQLResults.BadData ? ExitCodes.Usage : ExitCodes.Failure;
            }

            if (arguments.GetValue(json))
            {
                WriteJson(run.Context.Out, request, result);
            }
            else if (arguments.GetValue(csv))
            {
                QueryResultWriter.WriteCsv(run.Context.Out, request, result);
            }
            else
            {
                await QueryResultWriter.WriteTextAsync(run, request, result, range.HasEnd(arguments)).ConfigureAwait(false);
            }

            var hints = result is { Series.Count: 0, Strings.Count: 0 }
                ? await QueryHints.FindUnknownMetricsAsync(request, SendAsync).ConfigureAwait(false)
                : [];
            foreach (var warning in result.Warnings.Concat(hints))
            {
                run.Context.WriteError($"warning: {warning}");
            }

            return ExitCodes.Success;

            async Task<PromQLResult> SendAsync(PromQLRequest query) => await PromQLResults
                .RequestAsync(query, message => link.AskAsync<IPromQLResponse>(message, PromQLResults.RequestTimeout))
                .ConfigureAwait(false);
        });
    }

    private static PromQLRequest CreateRequest(CommandInvocation run, TimeRangeOptions range, string? at, string? step)
    {
        var time = run.Context.Time;
        if (!range.IsSpecified(run.Arguments))
        {
            var timeMs = (at is null ? time.GetUtcNow() : TimeRangeOptions.ParseTime("--at", at, time)).ToUnixTimeMilliseconds();
            return step is null
                ? new PromQLRequest { StartMs = timeMs, EndMs = timeMs }
                : throw new UsageError("--step requires --since or --from");
        }

        if (at is not null)
        {
            throw new UsageError("--at cannot be used with --since or --from");
        }

        var (fromMs, toMs) = range.GetRange(run.Arguments, time);
        var minStepSeconds = (toMs - fromMs) / 1000.0 / DefaultPointCount;
        var defaultStep = DefaultStepSeconds.FirstOrDefault(s => s >= minStepSeconds) is > 0 and var seconds
            ? TimeSpan.FromSeconds(seconds)
            : TimeSpan.FromHours(Math.Ceiling(minStepSeconds / 3600));
        var stepMs = Math.Max(1, (long)TimeRangeOptions.ParseDuration("--step", step, defaultStep).TotalMilliseconds);

        // Count back from the end, so that the last point is the current value.
        return new PromQLRequest { StartMs = toMs - ((toMs - fromMs) / stepMs * stepMs), EndMs = toMs, StepMs = stepMs };
    }

    private static void WriteError(ProgramContext context, string expression, PromQLError error)
    {
        context.WriteError(error.Text + QueryHints.FormatSyntaxHint(expression, error));
        if (error.HasPosition)
        {
            const int ContextLength = 60;
            var position = Math.Min(error.Position, expression.Length);
            var before = expression[Math.Max(0, position - ContextLength)..position].Split('\n')[^1];
            var after = expression[position..Math.Min(expression.Length, position + ContextLength)].Split('\n')[0];
            context.Error.WriteLine($"  {ControlCharEscaper.Escape(before + after)}");
            context.Error.WriteLine($"  {new string(' ', DisplayWidth.GetTextWidth(ControlCharEscaper.Escape(before)))}^");
        }
    }

    private static void WriteJson(TextWriter output, PromQLRequest request, PromQLResult result)
    {
        var buffer = new ArrayBufferWriter<byte>();
        foreach (var _ in new PrometheusJsonWriter(buffer).Write(request, result))
        {
            output.Write(Encoding.UTF8.GetString(buffer.WrittenSpan));
            buffer.ResetWrittenCount();
        }

        output.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }
}
