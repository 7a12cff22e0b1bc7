using System.CommandLine;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor receiver</c>. The seed sends the test notifications, as it does for alerts.</summary>
internal static class ReceiverCommands
{
    /// <summary>Exceeds the seed's 2-minute timeout for commands, so that the seed's error is reported.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(130);

    private static readonly EntryKind Kind = new("receivers", "receiver", "timeout=10s") { AddUsage = "TYPE" };

    public static void AddTo(ProgramCommand root, ISeedHostReceivers? seedHost)
    {
        var verbs = new EntryVerbs(root, Kind);
        ReceiverListCommand.AddTo(verbs);
        verbs.AddShow();
        AddAddCommands(verbs, seedHost);
        verbs.AddEdit();
        verbs.Add("test", "Send a test notification to a receiver", [verbs.Name], async session =>
        {
            var receiver = await session.GetAsync(verbs.GetName(session)).ConfigureAwait(false);
            return await TestAsync(session, receiver.Item.Name, unsavedBody: null).ConfigureAwait(false);
        });
        verbs.AddRemove();
    }

    private static void AddAddCommands(EntryVerbs verbs, ISeedHostReceivers? seedHost)
    {
        var add = verbs.Group.AddCommand("add", "Test a new receiver and save it");
        var noTest = new Option<bool>("--no-test") { Description = "Save the receiver without sending a test notification" };
        TelegramChatFinder? findChat = seedHost is null ? null : seedHost.FindTelegramChatAsync;
        foreach (var (type, channel) in ChannelCatalog.Types.OrderBy(type => type.Key, StringComparer.Ordinal))
        {
            var options = new ReceiverOptions(add, type, isStored: !channel.AccessesSeedHost);
            if (channel.AccessesSeedHost)
            {
                options.Command.Command.Description += " (must be added on the seed host; saved in the rules file)";
                options.Command.SetHandler(run => seedHost?.AddToRulesFileAsync(run, options)
                    ?? throw new UserError($"a receiver of type {type} can only be added on the seed host; run this command there"));
            }
            else
            {
                verbs.Configure(options.Command, [verbs.Settings, noTest, verbs.DryRun], session =>
                    AddAsync(session, options, verbs.ParseSettings(session), findChat, !session.Run.Arguments.GetValue(noTest)));
            }
        }
    }

    private static async Task<int> AddAsync(
        EntrySession session, ReceiverOptions options, List<EntryChange> changes, TelegramChatFinder? findChat, bool sendTest)
    {
        var name = options.GetName(session.Run);
        var values = await options.ReadAsync(session.Run, findChat).ConfigureAwait(false);
        var body = EntryChange.ApplyAll([EntryChange.Set("type", options.Type), .. values.Select(ToChange), .. changes], HoconObject.Empty);
        if (options.Type == "email" && !body.TryGet("from", out _))
        {
            var hello = new DashboardHello { User = session.UserName, Version = ProgramContext.Version };
            var seed = (await session.Link.AskAsync<DashboardWelcome>(hello).ConfigureAwait(false)).Seed;
            body = EntryChange.ApplyAll([EntryChange.Set("from", $"monitor@{seed.Name}")], body);
        }

        if (sendTest && !session.IsDryRun)
        {
            await session.ValidateAddAsync(name, body).ConfigureAwait(false);
            await TestAsync(session, name, body).ConfigureAwait(false);
        }

        return await session.AddAsync(name, body).ConfigureAwait(false);
    }

    private static EntryChange ToChange((FieldDefinition Field, string Value) setting) =>
        setting.Field.Type == FieldType.List && setting.Value.Split(',', StringSplitOptions.TrimEntries) is { Length: > 1 } items
            ? new([setting.Field.Key], new HoconArray([.. items.Select(item => new HoconScalar(item, quoted: true, default))], default))
            : EntryChange.Set(setting.Field.Key, setting.Value);

    private static async Task<int> TestAsync(EntrySession session, string name, HoconObject? unsavedBody)
    {
        var request = new TestReceiver
        {
            Name = name,
            Receiver = unsavedBody is null ? "" : ConfigJson.Serialize(unsavedBody),
            User = session.UserName,
        };
        var response = await session.Link.AskAsync<CommandSucceeded>(request, TestTimeout, rejection => unsavedBody is null
            ? null
            : new UserError($"{rejection.Text.TrimEnd('.')}. The receiver was not saved; use --no-test to save it anyway"))
            .ConfigureAwait(false);
        return session.Run.Report(response.Text);
    }
}
