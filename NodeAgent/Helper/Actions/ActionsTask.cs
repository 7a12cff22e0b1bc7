namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Lists what the owner allows: a line for each action with verb, target and state, separated by tabs. A line without a verb has a problem
/// in place of the state.
/// </summary>
internal static class ActionsTask
{
    public static async Task RunAsync(HelperRequest request)
    {
        await ListAsync(UnitActions.ListAsync(request)).ConfigureAwait(false);
        await ListAsync(ContainerActions.ListAsync(request)).ConfigureAwait(false);
        await ListAsync(CommandRun.ListAsync(request)).ConfigureAwait(false);
        if (request.Rights.EndsProcesses)
        {
            await request.AnswerAsync($"{ActionVerbs.End}\t\tany process").ConfigureAwait(false);
        }

        // A failure here, such as an engine that does not answer, must not hide the rest.
        async Task ListAsync(Task<IReadOnlyList<(string Verb, string Target, string State)>> list)
        {
            try
            {
                foreach (var (verb, target, state) in await list.ConfigureAwait(false))
                {
                    await request.AnswerAsync($"{verb}\t{target}\t{state}").ConfigureAwait(false);
                }
            }
            catch (IOException e)
            {
                await request.AnswerAsync($"\t\t{e.Message}").ConfigureAwait(false);
            }
        }
    }
}

/// <summary>
/// Does one thing: its arguments are an <see cref="ActionRequest"/>. Lines of output start with <c>&gt;</c>; the last line is the exit code,
/// a blank, and the state afterwards.
/// </summary>
internal static class RunActionTask
{
    public const char Output = '>';

    public static async Task RunAsync(HelperRequest request)
    {
        var order = ActionRequest.Read(request.Arguments);
        if (order.Verb == ActionVerbs.Log)
        {
            throw new IOException("logs are read by another task");
        }

        request.Log($"{order.Who}: {order.Verb} {order.Target}");
        var (code, text) = await (order switch
        {
            { Verb: ActionVerbs.End } => ProcessTerminator.DoAsync(order, request),
            { Verb: ActionVerbs.Run } => CommandRun.DoAsync(order, request),
            _ when ActionRights.IsContainer(order.Target) => ContainerActions.DoAsync(order, request),
            _ => UnitActions.DoAsync(order, request),
        }).ConfigureAwait(false);
        request.Log($"{order.Who}: {order.Verb} {order.Target}: {text} (exit code {code})");
        await request.AnswerAsync(string.Create(CultureInfo.InvariantCulture, $"{code} {text}")).ConfigureAwait(false);
    }
}

/// <summary>Reads a log, as <see cref="RunActionTask"/> does something. It ends when the agent hangs up or the permission is removed.</summary>
internal static class LogTask
{
    /// <summary>The newest lines that are searched for a text.</summary>
    private const int Searched = 20_000;

    private static readonly TimeSpan PermissionCheckInterval = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(HelperRequest request)
    {
        var order = ActionRequest.Read(request.Arguments);
        if (order.Verb != ActionVerbs.Log)
        {
            throw new IOException("this task only reads logs");
        }

        request.Log($"{order.Who}: {order.Verb} {order.Target}");
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(request.Stop);
        var reader = request with { Stop = cancel.Token };
        var from = order.Filter.Length > 0 ? order with { Lines = Searched } : order;
        var reading = ActionRights.IsContainer(order.Target)
            ? ContainerActions.ReadLogAsync(from, reader, PrintAsync)
            : UnitActions.ReadLogAsync(from, reader, PrintAsync);
        var watching = WatchPermissionAsync(order, reader);
        var first = await Task.WhenAny(reading, watching).ConfigureAwait(false);
        await cancel.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(reading, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
        await request.AnswerAsync("0 end of the log").ConfigureAwait(false);

        Task PrintAsync(string line) => line.Contains(order.Filter, StringComparison.OrdinalIgnoreCase)
            ? request.AnswerAsync(RunActionTask.Output + line)
            : Task.CompletedTask;
    }

    /// <summary>Throws as soon as the config no longer allows the log or can't be read.</summary>
    private static async Task WatchPermissionAsync(ActionRequest order, HelperRequest request)
    {
        do
        {
            await Task.Delay(PermissionCheckInterval, request.Time, request.Stop).ConfigureAwait(false);
        }
        while (request.ReloadRights().Allows(order.Verb, order.Target));

        throw new NotAllowedException(order.What, $"{ActionRights.Key}.{order.Verb}");
    }
}
