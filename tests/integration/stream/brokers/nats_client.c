/*
 * An ordinary client of JetStream, which knows nothing of Cell.
 *
 *	nats_client ADDRESS put SUBJECT VALUE [NAME VALUE]...
 *	nats_client ADDRESS get SUBJECT N     the first N, as "KEY|CONTENT-TYPE|VALUE"
 *	nats_client ADDRESS ask SUBJECT JSON
 */
#include <nats/nats.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 60000

static void must(natsStatus status)
{
	if (status) {
		nats_PrintLastErrorStack(stderr);
		exit(1);
	}
}

static void value_print(natsMsg *message)
{
	fwrite(natsMsg_GetData(message), 1, natsMsg_GetDataLength(message), stdout);
	putchar('\n');
}

int main(int, char **argv)
{
	natsSubscription *subscription;
	natsConnection *connection;
	natsMsg *message;
	jsCtx *js;

	must(natsConnection_ConnectTo(&connection, argv[1]));
	must(natsConnection_JetStream(&js, connection, NULL));
	if (strcmp(argv[2], "ask") == 0) {
		must(natsConnection_RequestString(&message, connection, argv[3], argv[4],
						  WAIT_MS));
		value_print(message);
	} else if (strcmp(argv[2], "put") == 0) {
		must(natsMsg_Create(&message, argv[3], NULL, argv[4], strlen(argv[4])));
		for (char **header = argv + 5; *header; header += 2)
			must(natsMsgHeader_Set(message, header[0], header[1]));
		must(js_PublishMsg(NULL, js, message, NULL, NULL));
	} else {
		must(js_SubscribeSync(&subscription, js, argv[3], NULL, NULL, NULL));
		for (int n = atoi(argv[4]); n > 0; n--) {
			const char *key = "", *type = "";

			must(natsSubscription_NextMsg(&message, subscription, WAIT_MS));
			(void)natsMsgHeader_Get(message, "cell-key", &key);
			(void)natsMsgHeader_Get(message, "content-type", &type);
			printf("%s|%s|", key ?: "", type ?: "");
			value_print(message);
		}
	}
	return 0;
}
