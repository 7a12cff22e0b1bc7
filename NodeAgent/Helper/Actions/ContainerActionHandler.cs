namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Starts, stops and restarts containers and reads their logs through the container engine API.</summary>
internal static class ContainerActionHandler
{
    public static async Task<IReadOnlyList<(string Action, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var patternsByAction = request.Permissions.ContainerPatterns;
        if (patternsByAction.Values.All(p => p.IsEmpty))
        {
            return [];
        }

        var containers = await ContainerEngineScanner.ListAsync(request.Root, request.CancellationToken).ConfigureAwait(false);
        return
        [
            .. from action in ActionNames.WorkloadActions
               from container in containers.OrderBy(c => c.Name, StringComparer.Ordinal)
               where patternsByAction[action].Any(p => NamePattern.Matches(p, container.Name))
               select (action, ActionPermissions.ContainerPrefix + container.Name, FormatState(container)),
        ];
    }

    public static async Task<(int ExitCode, string Text)> ExecuteAsync(ActionRequest actionRequest, HelperRequest request)
    {
        var container = await GetAuthorizedContainerAsync(actionRequest, request).ConfigureAwait(false);
        await EngineClient.RunActionAsync(container, actionRequest.Action, request.CancellationToken).ConfigureAwait(false);
        return (0, FormatState(await GetContainerAsync(container.Name, request).ConfigureAwait(false)));
    }

    public static async Task ReadLogAsync(ActionRequest actionRequest, HelperRequest request, Func<string, Task> writeLine)
    {
        var container = await GetAuthorizedContainerAsync(actionRequest, request).ConfigureAwait(false);
        await EngineClient.ReadLogAsync(container, actionRequest.Lines, actionRequest.Follow, writeLine, request.CancellationToken)
            .ConfigureAwait(false);
    }

    private static async Task<ContainerInfo> GetAuthorizedContainerAsync(ActionRequest actionRequest, HelperRequest request)
    {
        var name = actionRequest.Target[ActionPermissions.ContainerPrefix.Length..];
        return request.Permissions.IsAllowed(actionRequest.Action, actionRequest.Target)
            ? await GetContainerAsync(name, request).ConfigureAwait(false)
            : throw new NotAllowedException(actionRequest.Description, $"{ActionPermissions.ConfigKey}.{actionRequest.Action}");
    }

    private static async Task<ContainerInfo> GetContainerAsync(string name, HelperRequest request) =>
        (await ContainerEngineScanner.ListAsync(request.Root, request.CancellationToken).ConfigureAwait(false)).FirstOrDefault(
            c => c.Name == name)
            ?? throw new IOException($"container {name} not found on this node");

    private static string FormatState(ContainerInfo container) =>
        container.Health.Length > 0 ? $"{container.State} ({container.Health})" : container.State;
}
