namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The features of <c>receiver add</c> that only the seed program contains.</summary>
internal interface ISeedHostReceivers
{
    /// <summary>Adds a receiver that runs a program or writes a file on the seed host, which the store does not accept.</summary>
    Task<int> AddToRulesFileAsync(CommandInvocation run, ReceiverOptions options);

    /// <inheritdoc cref="TelegramChatFinder"/>
    Task<string?> FindTelegramChatAsync(CommandInvocation run, string token, string? url);
}

/// <summary>Returns the ID of the chat from which the user sends a message to the bot, or null if there is not exactly one.</summary>
/// <param name="url">The URL of a self-hosted Bot API server, or null.</param>
internal delegate Task<string?> TelegramChatFinder(CommandInvocation run, string token, string? url);
