import { Injectable, Module, type OnApplicationBootstrap } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Recorder } from "postrider-client";
import { work } from "../shop";

@Injectable()
class Shop implements OnApplicationBootstrap {
  /** Nest finds the provider by its class. */
  constructor(readonly recorder: Recorder) {}

  onApplicationBootstrap(): Promise<void> {
    return work();
  }
}

@Module({ providers: [Shop, { provide: Recorder, useValue: new Recorder() }] })
class ShopModule {}

void NestFactory.createApplicationContext(ShopModule).then((app) => app.close());
