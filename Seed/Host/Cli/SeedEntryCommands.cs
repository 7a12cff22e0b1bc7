using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>The parts of the commands <c>rule</c>, <c>config</c> and <c>receiver</c> that require the seed program.</summary>
internal sealed class SeedEntryCommands : ISeedHostReceivers
{
    public static void AddTo(ProgramCommand root)
    {
        ValidateRulesCommand.AddTo(root.GetOrAddGroup("rule"));
        ValidateConfigCommand.AddTo(root.GetOrAddGroup("config"));
        TestHeartbeatCommand.AddTo(root.GetOrAddGroup("receiver"));
    }

    public Task<int> AddToRulesFileAsync(CommandInvocation run, ReceiverOptions options) => AddReceiverCommand.RunAsync(run, options);

    public Task<string?> FindTelegramChatAsync(CommandInvocation run, string token, string? url) =>
        TelegramChat.DiscoverIdAsync(run, token, url);
}
