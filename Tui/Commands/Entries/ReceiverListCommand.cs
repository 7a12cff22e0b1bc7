using ClusterMonitor.Tui.Forms.Config;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor receiver list</c>, which adds the delivery status to each entry.</summary>
internal static class ReceiverListCommand
{
    public static void AddTo(EntryVerbs verbs) => verbs.AddList(LoadAsync, Write);

    private static async Task<List<ReceiverEntry>> LoadAsync(EntrySession session)
    {
        var entries = await session.ListAsync().ConfigureAwait(false);

        // The seed rejects the request while its alerts are loading. The list is still useful without the status.
        var response = await session.Link.AskAsync<object>(new ReceiverStatusQuery()).ConfigureAwait(false);
        if (response is QueryRefused refusal)
        {
            session.Run.Context.WriteError($"warning: failed to read the delivery status: {refusal.Text}");
        }

        var statuses = (response as ReceiverStatusList)?.Items.ToDictionary(status => status.Name) ?? [];
        return entries.ConvertAll(entry => new ReceiverEntry(entry.Item, entry.IsEnabled ? statuses.GetValueOrDefault(entry.Name) : null));
    }

    private static void Write(EntrySession session, List<ReceiverEntry> receivers)
    {
        var output = session.Run.Output;
        var clock = new Clock(session.Run.Context.Time);
        var rows = receivers.ConvertAll(receiver => new[]
        {
            receiver.Name, receiver.State, receiver.Format("type"), receiver.Destination, receiver.Source, FormatDelivery(receiver, clock),
        });
        output.WriteTable(
            [Value("NAME"), Status("STATE"), Value("TYPE", 1), Text("DESTINATION", 3), Value("SOURCE", 4), Text("DELIVERY", 2)], rows);
        foreach (var status in receivers.Select(receiver => receiver.Status).OfType<ReceiverStatus>())
        {
            if (ReceiverStatusFormatter.IsFailing(status))
            {
                output.WriteWarning($"receiver {status.Name} is failing: {status.Error}");
            }
        }
    }

    private static string FormatDelivery(ReceiverEntry receiver, Clock clock)
    {
        if (receiver.Status is not { } status)
        {
            return receiver.IsEnabled ? "unknown" : "";
        }

        var owed = ReceiverStatusFormatter.FormatOwed(status);
        return ReceiverStatusFormatter.Format(status, clock) + (owed.Length > 0 ? $"; owed: {owed}" : "");
    }

    private sealed class ReceiverEntry(ConfigItem item, ReceiverStatus? status) : LoadedEntry(item)
    {
        public ReceiverStatus? Status => status;

        public string State => status switch
        {
            _ when !IsEnabled => "paused",
            not null when ReceiverStatusFormatter.IsFailing(status) => "failing",
            _ => "enabled",
        };

        public override ConfigItemDto ToDto() => base.ToDto() with { Delivery = status is null ? null : ReceiverStatusDto.From(status) };
    }
}
