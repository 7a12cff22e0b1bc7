using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class ShellQuotingScriptTests
{
    [Fact]
    public void The_browser_quotes_arguments_as_the_commands_do()
    {
        using var engine = new Engine();
        WebScriptLoader.AddModules(engine, "js/lib/quoting.js");
        var quote = engine.Modules.Import("./js/lib/quoting.js").Get("quoteIfNeeded");

        Assert.All(ShellText.Generate(500), text => Assert.Equal(ShellQuoting.QuoteIfNeeded(text), engine.Invoke(quote, text).AsString()));
    }
}
