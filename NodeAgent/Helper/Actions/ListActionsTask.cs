namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Lists the allowed actions, one per line. Each line has three tab-separated fields: action, target and state. If the action field is
/// empty, the state field contains an error message.
/// </summary>
internal static class ListActionsTask
{
    /// <summary>An additional line, which means that no log source of any kind is allowed.</summary>
    public const string NoLogsLine = "no-logs";

    public static async Task RunAsync(HelperRequest request)
    {
        if (request.Permissions.LogSources.IsEmpty)
        {
            await request.WriteLineAsync(NoLogsLine).ConfigureAwait(false);
        }

        await WriteActionsAsync(UnitActionHandler.ListAsync(request)).ConfigureAwait(false);
        await WriteActionsAsync(ContainerActionHandler.ListAsync(request)).ConfigureAwait(false);
        await WriteActionsAsync(CommandActionHandler.ListAsync(request)).ConfigureAwait(false);
        if (request.Permissions.CanKillProcesses)
        {
            await request.WriteLineAsync($"{ActionNames.Kill}\t\tany process").ConfigureAwait(false);
        }

        // A failure in one source, such as an unreachable container engine, must not hide the other actions.
        async Task WriteActionsAsync(Task<IReadOnlyList<(string Action, string Target, string State)>> actionsTask)
        {
            try
            {
                foreach (var (action, target, state) in await actionsTask.ConfigureAwait(false))
                {
                    await request.WriteLineAsync($"{action}\t{target}\t{state}").ConfigureAwait(false);
                }
            }
            catch (IOException e)
            {
                await request.WriteLineAsync($"\t\t{e.Message}").ConfigureAwait(false);
            }
        }
    }
}

/// <summary>
/// Runs the action described by an <see cref="ActionRequest"/>. Output lines start with <c>&gt;</c>. The last line contains the exit code
/// and the resulting state, separated by a space.
/// </summary>
internal static class RunActionTask
{
    public const char OutputPrefix = '>';

    public static async Task RunAsync(HelperRequest request)
    {
        var actionRequest = ActionRequest.Parse(request.Arguments);
        if (actionRequest.Action == ActionNames.Log)
        {
            throw new IOException("log requests must use the log task");
        }

        request.Log($"Action requested by {actionRequest.RequestedBy}: {actionRequest.Action} {actionRequest.Target}");
        var (exitCode, result) = await (actionRequest switch
        {
            { Action: ActionNames.Kill } => ProcessTerminator.ExecuteAsync(actionRequest, request),
            { Action: ActionNames.Run } => CommandActionHandler.ExecuteAsync(actionRequest, request),
            _ when ActionPermissions.IsContainer(actionRequest.Target) => ContainerActionHandler.ExecuteAsync(actionRequest, request),
            _ => UnitActionHandler.ExecuteAsync(actionRequest, request),
        }).ConfigureAwait(false);
        request.Log(
            $"Action finished for {actionRequest.RequestedBy}: {actionRequest.Action} {actionRequest.Target}: "
                + $"{result} (exit code {exitCode})");
        await request.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{exitCode} {result}")).ConfigureAwait(false);
    }
}

/// <summary>
/// Streams a log in the same response format as <see cref="RunActionTask"/>. The task stops when the agent disconnects or the permission is
/// revoked.
/// </summary>
internal static class ReadLogTask
{
    /// <summary>The number of most recent log lines that are searched when a filter is set.</summary>
    private const int MaxSearchedLines = 20_000;

    private static readonly TimeSpan PermissionCheckInterval = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(HelperRequest request)
    {
        var actionRequest = ActionRequest.Parse(request.Arguments);
        if (actionRequest.Action != ActionNames.Log)
        {
            throw new IOException("the log task only supports log requests");
        }

        request.Log($"Action requested by {actionRequest.RequestedBy}: {actionRequest.Action} {actionRequest.Target}");
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(request.CancellationToken);
        var linkedRequest = request with { CancellationToken = linkedCts.Token };
        var logRequest = actionRequest.Filter.Length > 0 ? actionRequest with { Lines = MaxSearchedLines } : actionRequest;
        var readTask = ActionPermissions.IsContainer(actionRequest.Target)
            ? ContainerActionHandler.ReadLogAsync(logRequest, linkedRequest, WriteIfMatchAsync)
            : UnitActionHandler.ReadLogAsync(logRequest, linkedRequest, WriteIfMatchAsync);
        var watchTask = WatchPermissionAsync(actionRequest, linkedRequest);
        var completedTask = await Task.WhenAny(readTask, watchTask).ConfigureAwait(false);
        await linkedCts.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(readTask, watchTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await completedTask.ConfigureAwait(false);
        await request.WriteLineAsync("0 end of log").ConfigureAwait(false);

        Task WriteIfMatchAsync(string line) => line.Contains(actionRequest.Filter, StringComparison.OrdinalIgnoreCase)
            ? request.WriteLineAsync(RunActionTask.OutputPrefix + line)
            : Task.CompletedTask;
    }

    /// <summary>Throws as soon as the configuration stops allowing access to the log or cannot be read.</summary>
    private static async Task WatchPermissionAsync(ActionRequest actionRequest, HelperRequest request)
    {
        while (true)
        {
            await Task.Delay(PermissionCheckInterval, request.Time, request.CancellationToken).ConfigureAwait(false);
            var permissions = request.ReloadPermissions();
            if (!permissions.IsAllowed(actionRequest.Action, actionRequest.Target))
            {
                throw new NotAllowedException(actionRequest.Description, $"{ActionPermissions.ConfigKey}.{actionRequest.Action}");
            }

            // Other sources determine which container output the log of a unit includes.
            if (request.Permissions.LogSources.Except(permissions.LogSources).Any())
            {
                throw new IOException($"stopped reading the log because {ActionPermissions.LogConfigKey} changed");
            }
        }
    }
}
