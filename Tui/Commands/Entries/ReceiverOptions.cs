using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The command that adds a receiver of one type, with an option and a prompt for each setting of the type.</summary>
internal sealed class ReceiverOptions
{
    private readonly Option<string> _name;
    private readonly List<(FieldDefinition Field, Option<string?> Option)> _options;
    private readonly bool _isStored;

    /// <param name="isStored">Whether the receiver is saved in the store instead of the rules file.</param>
    public ReceiverOptions(ProgramCommand parent, string type, bool isStored)
    {
        var channel = ChannelCatalog.Types[type];
        Type = type;
        _isStored = isStored;
        _name = new Option<string>("--name")
        {
            HelpName = "NAME",
            Description = "Receiver name",
            DefaultValueFactory = _ => type,
            Validators = { OptionValidators.CreateValidator("--name", OptionValidators.ValidateNodeName) },
        };

        // Map fields cannot be passed as option values.
        _options =
        [
            .. channel.Fields
                .Where(field => field.Type != FieldType.Map && !(isStored && field.Key == ChannelCatalog.CaFileKey))
                .Select(field => isStored ? AdaptForStore(field) : field)
                .Select(field => (field, CreateOption(field))),
        ];
        Command = parent.AddCommand(type, channel.Description, isStored ? null : SeedLookup.Local);
        Command.Add([_name, .. _options.Select(entry => entry.Option)]);
    }

    public string Type { get; }

    public ProgramCommand Command { get; }

    public string GetName(CommandInvocation run) => run.Arguments.GetValue(_name)!;

    /// <summary>Returns the settings that have a value. On a terminal, prompts for those that are not given as options.</summary>
    /// <param name="findChat">Discovers the chat of a Telegram receiver, or null to prompt for it.</param>
    /// <exception cref="UsageError">A required setting is missing.</exception>
    public async Task<List<(FieldDefinition Field, string Value)>> ReadAsync(CommandInvocation run, TelegramChatFinder? findChat)
    {
        var canPrompt = run.Context.Terminals.IsInputTerminal
            && _options.Exists(o => !o.Field.IsOptional && run.Arguments.GetValue(o.Option) is null);
        var values = new List<(FieldDefinition Field, string Value)>();
        foreach (var (field, option) in _options)
        {
            var value = run.Arguments.GetValue(option);
            if (value is null && (Type, field.Key) is ("telegram", "chat") && findChat is not null && Find("token") is { } token)
            {
                value = await findChat(run, token, Find("url")).ConfigureAwait(false);
            }

            value ??= Type == "email" && run.Arguments.GetValue(GetOption("oauth-token-url")) is not null
                ? PromptWithOAuth(run.Context, field, canPrompt)
                : Prompt(run.Context, field, canPrompt);
            if (value.Length > 0)
            {
                values.Add((field, value));
            }
        }

        return Type == "email" && Find("tls") == "none"
            ? values.ConvertAll(entry => entry.Field.Key == "server" ? (entry.Field, SmtpRelay.AddDefaultPort(entry.Value)) : entry)
            : values;

        string? Find(string key) => values.Find(entry => entry.Field.Key == key).Value;
    }

    private FieldDefinition AdaptForStore(FieldDefinition field) => field switch
    {
        { Key: "from" } when Type == "email" => field with { IsOptional = true, Default = "monitor@SEED-NAME" },
        { Type: FieldType.List } => field with { Hint = $"{field.Hint}{(field.Hint.Length > 0 ? "; " : "")}comma-separated" },
        _ => field,
    };

    private Option<string?> CreateOption(FieldDefinition field) => new($"--{field.Key}")
    {
        HelpName = field.IsSecret ? "SECRET" : "TEXT",
        Description = field.IsSecret && !_isStored
            ? $"{field.Description}, or a secret reference: env:NAME or file:/PATH"
            : field.Description,
    };

    private Option<string?> GetOption(string key) => _options.Find(entry => entry.Field.Key == key).Option;

    /// <summary>Prompts for the client credentials instead of the password, which keeps the secret out of the shell history.</summary>
    private string PromptWithOAuth(ProgramContext context, FieldDefinition field, bool canPrompt) => field.Key switch
    {
        "password" => "",
        "oauth-client-id" or "oauth-client-secret" =>
            Prompt(context, field with { IsOptional = false, IsAdvanced = false }, context.Terminals.IsInputTerminal),
        _ => Prompt(context, field, canPrompt),
    };

    /// <returns>The entered value, or an empty string if an optional field was skipped.</returns>
    private string Prompt(ProgramContext context, FieldDefinition field, bool canPrompt)
    {
        if (canPrompt && !field.IsAdvanced)
        {
            context.Error.Write($"{field.Description}{(field.IsOptional ? " (optional)" : "")}: ");
            var input = context.ReadLine(field.IsSecret)?.Trim() ?? "";
            if (input.Length > 0 || field.IsOptional)
            {
                return input;
            }
        }

        // Omit a description such as "Webhook URL", which only repeats the receiver type and the option name.
        var isRedundant = field.Description.Split(' ').All(word => word.Equals(field.Key, StringComparison.OrdinalIgnoreCase)
            || word.Equals(Type, StringComparison.OrdinalIgnoreCase));
        var details = isRedundant ? "" : $": {field.Description}";
        return field.IsOptional ? "" : throw new UsageError($"--{field.Key} is required for receiver type {Type}{details}");
    }
}
