namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Restarts, starts and stops containers by their engine, and reads their logs.</summary>
internal static class ContainerActions
{
    public static async Task<IReadOnlyList<(string Verb, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var rights = request.Rights.Containers;
        if (rights.Values.All(p => p.IsEmpty))
        {
            return [];
        }

        var containers = await ContainerEngines.ListAsync(request.Root, request.Stop).ConfigureAwait(false);
        return
        [
            .. from verb in ActionVerbs.OfTargets
               from container in containers.OrderBy(c => c.Name, StringComparer.Ordinal)
               where rights[verb].Any(p => ActionRights.Fits(p, container.Name))
               select (verb, ActionRights.Container + container.Name, StateOf(container)),
        ];
    }

    public static async Task<(int ExitCode, string Text)> DoAsync(ActionRequest order, HelperRequest request)
    {
        var container = await AllowedAsync(order, request).ConfigureAwait(false);
        await EngineClient.DoAsync(container, order.Verb, request.Stop).ConfigureAwait(false);
        return (0, StateOf(await FindAsync(container.Name, request).ConfigureAwait(false)));
    }

    public static async Task ReadLogAsync(ActionRequest order, HelperRequest request, Func<string, Task> print)
    {
        var container = await AllowedAsync(order, request).ConfigureAwait(false);
        await EngineClient.ReadLogAsync(container, order.Lines, order.Follow, print, request.Stop).ConfigureAwait(false);
    }

    private static async Task<ContainerInfo> AllowedAsync(ActionRequest order, HelperRequest request)
    {
        var name = order.Target[ActionRights.Container.Length..];
        return request.Rights.Allows(order.Verb, order.Target)
            ? await FindAsync(name, request).ConfigureAwait(false)
            : throw new NotAllowedException(order.What, $"{ActionRights.Key}.{order.Verb}");
    }

    private static async Task<ContainerInfo> FindAsync(string name, HelperRequest request) =>
        (await ContainerEngines.ListAsync(request.Root, request.Stop).ConfigureAwait(false)).FirstOrDefault(c => c.Name == name)
            ?? throw new IOException($"this machine has no container {name}");

    private static string StateOf(ContainerInfo container) =>
        container.Health.Length > 0 ? $"{container.State} ({container.Health})" : container.State;
}
